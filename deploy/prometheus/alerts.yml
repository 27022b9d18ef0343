# Alert rules. They identify a cluster by its job label, so use one scrape job per cluster.
groups:
  - name: protocluster
    rules:
      - alert: ProtoclusterMemberLost
        expr: max by (job) (increase(protocluster_members_lost_total[5m])) > 0
        labels: {severity: warning}
        annotations:
          summary: A member of {{ $labels.job }} crashed, stalled or became unreachable.
          description: >-
            The other members took over its actors automatically. Check that it has restarted with
            "member admin members". The other members' warnings show why it was removed.

      # This doesn't use the series "up", because service discovery drops the targets that are gone. It ends after a day, so silence
      # it for that long when you retire a cluster.
      - alert: ProtoclusterNobodyReady
        expr: count by (job) (count_over_time(protocluster_ready[1d])) unless count by (job) (protocluster_ready == 1)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: No node in {{ $labels.job }} is ready.
          description: See /readyz on each node for the reason. The nodes may also be down, or Prometheus may be unable to reach them.

      - alert: ProtoclusterNotReady
        expr: protocluster_ready == 0 unless protocluster_draining == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} in {{ $labels.job }} has not been ready for two minutes."
          description: See its /readyz endpoint or its log for the reason.

      - alert: ProtoclusterLeaseLapsed
        expr: increase(protocluster_lease_lapses_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} in {{ $labels.job }} lost its lease, which delayed requests to strict kinds."
          description: >-
            The process stalled, its machine is overloaded, or it could not reach a majority of the
            voters. If this recurs, check its CPU, memory and network.

      - alert: ProtoclusterEvictedAgain
        expr: increase(protocluster_evictions_total[15m]) > 2
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} in {{ $labels.job }} is repeatedly being removed from the cluster."
          description: >-
            It cannot renew its lease in time, or cannot connect to the other members. Check its
            log, and stop it if there is no quick fix.

      - alert: ProtoclusterStoreOut
        expr: protocluster_store_outage_seconds > 30
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} in {{ $labels.job }} has been unable to reach the view store for {{ $value | humanizeDuration }}."
          description: >-
            Members cannot join, leave or be replaced. After 68 to 73 seconds, strict kinds pause
            until the store recovers.

      - alert: ProtoclusterStoreErrors
        expr: increase(protocluster_store_errors_total[15m]) > 30
        labels: {severity: warning}
        annotations:
          summary: View store calls from {{ $labels.instance }} in {{ $labels.job }} are failing frequently.
          description: See its log for the cause, such as a permission that its token lacks.

      - alert: ProtoclusterRequestsFail
        expr: >-
          sum by (job) (rate(protocluster_request_failures_total[5m]))
            > 0.05 * sum by (job) (rate(protocluster_request_duration_seconds_count[5m]))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: More than 5% of requests in {{ $labels.job }} are failing.
          description: This includes errors that actors return, but not their refusals of bad requests.

      - alert: ProtoclusterInvariantViolated
        expr: protocluster_violations_total > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} in {{ $labels.job }} detected an invariant violation."
          description: >-
            Either a clock rate is off by more than 1%, or the library has a bug. Please report it
            with the log lines around the error.

      - alert: ProtoclusterCertificateRunsOut
        expr: member_certificate_expiry_timestamp_seconds - time() < 7 * 86400
        labels: {severity: warning}
        annotations:
          summary: The certificate of {{ $labels.instance }} in {{ $labels.job }} expires in {{ $value | humanizeDuration }}.
          description: >-
            Replace the certificate files; the member reloads them automatically. A member with an
            expired certificate cannot join the cluster.

      - alert: ProtoclusterStateStoreOut
        expr: protocluster_state_outage_seconds > 30
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} in {{ $labels.job }} has been unable to use the state store for {{ $value | humanizeDuration }}."
          description: >-
            Its actors cannot load or save state, and reminders and outbox messages are delayed, unless it has moved its
            actors to members that can reach the store.

      - alert: ProtoclusterStateStoreErrors
        expr: rate(protocluster_state_errors_total[2m]) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: State store calls from {{ $labels.instance }} in {{ $labels.job }} keep failing.
          description: See its log for the cause, and check the database.

      - alert: ProtoclusterStalled
        expr: max by (job, kind) (protocluster_stalled_seconds) > 120
        labels: {severity: warning}
        annotations:
          summary: One-way messages to {{ $labels.kind }} in {{ $labels.job }} have been stalled for up to {{ $value | humanizeDuration }}.
          description: >-
            A save or a start keeps failing, and the messages wait in memory. "member admin stalled" shows the identities and errors.
            Fix the cause, or give up with "member admin drop -stalled KIND/IDENTITY".

      - alert: ProtoclusterSavesSlow
        expr: >-
          histogram_quantile(0.99,
            sum by (job, le) (rate(protocluster_state_save_duration_seconds_bucket[2m]))) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: More than 1% of saves in {{ $labels.job }} take over a second.
          description: Check the database's load, locks and disk.

      - alert: ProtoclusterQueueWaitHigh
        expr: protocluster_queue_wait_seconds > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Messages on {{ $labels.instance }} in {{ $labels.job }} are queued for up to {{ $value | humanizeDuration }}.
          description: An actor cannot keep up. Find it with "member admin hot".

      - alert: ProtoclusterOverloaded
        expr: rate(protocluster_messages_shed_total[2m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} in {{ $labels.job }} is rejecting messages because of overload."
          description: Find the busiest identities with "member admin hot".

      - alert: ProtoclusterPublicationsMissed
        expr: increase(protocluster_publications_missed_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: A subscriber has missed publications on {{ $labels.instance }} in {{ $labels.job }}.
          description: The member's log names the topic, the subscriber and the cause.

      # The range covers the moment when another member takes over the counting. If a kind's calls are meant to take over
      # a quarter of an hour, give it a copy of this rule with a higher threshold.
      - alert: ProtoclusterWorkStuck
        expr: max by (job, kind, work) (max_over_time(protocluster_work_lag_seconds[1m])) > 900
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: Work of {{ $labels.kind }} in {{ $labels.job }} ({{ $labels.work }}) has been waiting for up to {{ $value | humanizeDuration }}.
          description: >-
            It fails, hangs, cannot start or keep up, or has no host. "member admin work" shows calls, projections and indexes,
            "member admin schedules" shows reminders, "member admin kinds" shows missing hosts, and "member admin failures" shows the errors.

      # This covers the failing calls that the last rule cannot see: those whose retries wait in a long queue, and those in a
      # custom or wrapped store. The latter are seen only at each attempt, so the range must exceed the longest delay of a retry.
      # In a long queue, a single failure lasts until the call's next turn, so that is no fault while over 90% of the attempts succeed.
      - alert: ProtoclusterOutboxFailing
        expr: >-
          max by (job, kind) (max_over_time(protocluster_kind_outbox_failing_seconds[30m])) > 900
            unless on (job, kind) max_over_time(ALERTS{alertname="ProtoclusterWorkStuck", alertstate="firing", work="calls"}[35m])
            unless on (job, kind) min by (job, kind) (
              sum by (job, kind, method) (rate(protocluster_limited_attempts_total{outcome="succeeded"}[35m]))
                / sum by (job, kind, method) (rate(protocluster_limited_attempts_total[35m]))
                and on (job, kind, method) max_over_time(protocluster_calls{status="queued"}[35m]) > 0
            ) > 0.9
        for: 4m
        labels: {severity: warning}
        annotations:
          summary: Posted calls to {{ $labels.kind }} in {{ $labels.job }} have been failing for up to {{ $value | humanizeDuration }}.
          description: >-
            They are still being retried. "member admin work" shows the method and its error. After a fix, run
            "member admin retry -all -waiting -to {{ $labels.kind }} -method METHOD". Retries that are queued wait for their turn.

      - alert: ProtoclusterOutboxParked
        expr: max by (job, kind, method) (max_over_time(protocluster_calls{status="parked"}[1m])) > 0
        labels: {severity: warning}
        annotations:
          summary: Posted calls to {{ $labels.kind }}{{ with $labels.method }}.{{ . }}{{ end }} in {{ $labels.job }} are parked.
          description: List them with "member admin parked", fix the cause, and then retry or drop them.

      - alert: ProtoclusterQueueLong
        expr: max by (job, kind, method) (max_over_time(protocluster_queue_remaining_seconds[1m])) > 3600
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The queue of {{ $labels.kind }}{{ with $labels.method }}.{{ . }}{{ end }} in {{ $labels.job }} needs about {{ $value | humanizeDuration }}.
          description: Calls arrive faster than its limit allows. Raise the limit, or raise this threshold if the backlog is expected.

      # The database holds the time at which a pause began. The range covers a restart of all members.
      - alert: ProtoclusterPaused
        expr: max by (job, kind, method) (max_over_time(protocluster_paused_seconds[2m])) > 300
        labels: {severity: warning}
        annotations:
          summary: An operator has paused {{ $labels.kind }}{{ with $labels.method }}.{{ . }}{{ end }} in {{ $labels.job }} for {{ $value | humanizeDuration }}.
          description: Its background work is waiting. List the pauses with "member admin pauses", and end them with "member admin resume".
