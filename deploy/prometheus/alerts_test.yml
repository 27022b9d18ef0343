# promtool test rules alerts_test.yml
rule_files: [alerts.yml]
evaluation_interval: 15s
tests:
  - name: a healthy cluster during a graceful restart
    interval: 15s
    input_series:
      - {series: 'protocluster_ready{job="bank", instance="m1"}', values: 1x80}
      - {series: 'protocluster_ready{job="bank", instance="m2"}', values: 1x20 0x3 1x60}
      - {series: 'protocluster_members_lost_total{job="bank", instance="m1"}', values: 0x80}
      - {series: 'protocluster_lease_lapses_total{job="bank", instance="m1"}', values: 7x80}
      - {series: 'protocluster_evictions_total{job="bank", instance="m1"}', values: 0x20 1x60}
      - {series: 'protocluster_store_outage_seconds{job="bank", instance="m1"}', values: 0x20 12 0x60}
      - {series: 'protocluster_store_errors_total{job="bank", instance="m1"}', values: 0x20 4x60}
      - {series: 'protocluster_request_failures_total{job="bank", instance="m1"}', values: 0+1x80}
      - {series: 'protocluster_request_duration_seconds_count{job="bank", instance="m1"}', values: 0+1000x80}
      - {series: 'protocluster_violations_total{job="bank", instance="m1"}', values: 0x80}
      - {series: 'member_certificate_expiry_timestamp_seconds{job="bank", instance="m1"}', values: 864000x80}
    alert_rule_test:
      - {eval_time: 10m, alertname: ProtoclusterMemberLost}
      - {eval_time: 6m, alertname: ProtoclusterNotReady}
      - {eval_time: 6m, alertname: ProtoclusterNobodyReady}
      - {eval_time: 10m, alertname: ProtoclusterLeaseLapsed}
      - {eval_time: 10m, alertname: ProtoclusterEvictedAgain}
      - {eval_time: 5m15s, alertname: ProtoclusterStoreOut}
      - {eval_time: 10m, alertname: ProtoclusterStoreErrors}
      - {eval_time: 15m, alertname: ProtoclusterRequestsFail}
      - {eval_time: 10m, alertname: ProtoclusterInvariantViolated}
      - {eval_time: 10m, alertname: ProtoclusterCertificateRunsOut}

  - name: every alert fires
    interval: 15s
    input_series:
      - {series: 'protocluster_ready{job="bank", instance="m1"}', values: 0x80}
      - {series: 'protocluster_members_lost_total{job="bank", instance="m1"}', values: 0x20 1x60}
      - {series: 'protocluster_members_lost_total{job="bank", instance="m2"}', values: 0x20 1x60}
      - {series: 'protocluster_lease_lapses_total{job="bank", instance="m1"}', values: 7x20 8x60}
      - {series: 'protocluster_evictions_total{job="bank", instance="m1"}', values: 0+1x80}
      - {series: 'protocluster_store_outage_seconds{job="bank", instance="m1"}', values: 0x20 0+15x60}
      - {series: 'protocluster_request_failures_total{job="bank", instance="m1"}', values: 0+100x80}
      - {series: 'protocluster_request_duration_seconds_count{job="bank", instance="m1"}', values: 0+1000x80}
      - {series: 'protocluster_violations_total{job="bank", instance="m1"}', values: 1x80}
      - {series: 'protocluster_store_errors_total{job="bank", instance="m1"}', values: 0+5x80}
      - {series: 'member_certificate_expiry_timestamp_seconds{job="bank", instance="m1"}', values: 86400x80}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples:
          - {labels: '{alertname="ProtoclusterMemberLost"}', value: 1}
          - {labels: '{alertname="ProtoclusterNobodyReady"}', value: 1}
          - {labels: '{alertname="ProtoclusterNotReady"}', value: 1}
          - {labels: '{alertname="ProtoclusterLeaseLapsed"}', value: 1}
          - {labels: '{alertname="ProtoclusterEvictedAgain"}', value: 1}
          - {labels: '{alertname="ProtoclusterStoreOut"}', value: 1}
          - {labels: '{alertname="ProtoclusterStoreErrors"}', value: 1}
          - {labels: '{alertname="ProtoclusterRequestsFail"}', value: 1}
          - {labels: '{alertname="ProtoclusterInvariantViolated"}', value: 1}
          - {labels: '{alertname="ProtoclusterCertificateRunsOut"}', value: 1}
    alert_rule_test:
      - eval_time: 6m
        alertname: ProtoclusterStoreOut
        exp_alerts:
          - exp_labels: {job: bank, instance: m1, severity: critical}
            exp_annotations:
              summary: m1 in bank has been unable to reach the view store for 45s.
              description: >-
                Members cannot join, leave or be replaced. After 68 to 73 seconds, strict kinds pause until the store recovers.

  - name: a brief database outage and a burst of load
    interval: 15s
    input_series:
      - {series: 'protocluster_state_outage_seconds{job="bank", instance="m1"}', values: 0x20 12 0x60}
      - {series: 'protocluster_state_errors_total{job="bank", instance="m1"}', values: 0x20 40x60}
      - {series: 'protocluster_state_save_duration_seconds_bucket{job="bank", instance="m1", le="0.524288"}', values: 0+1000x80}
      - {series: 'protocluster_state_save_duration_seconds_bucket{job="bank", instance="m1", le="2.097152"}', values: 0+1001x80}
      - {series: 'protocluster_state_save_duration_seconds_bucket{job="bank", instance="m1", le="+Inf"}', values: 0+1001x80}
      - {series: 'protocluster_queue_wait_seconds{job="bank", instance="m1"}', values: 0x20 3x4 0x60}
      - {series: 'protocluster_messages_shed_total{job="bank", instance="m1"}', values: 0x20 500x60}
      - {series: 'protocluster_work_lag_seconds{job="bank", instance="m1", kind="order", work="reminders"}', values: 0x20 1200x4 0x60}
      - {series: 'protocluster_work_lag_seconds{job="bank", instance="m1", kind="order", work="calls"}', values: 0x20 1200x4 0x60}
      - {series: 'protocluster_kind_outbox_failing_seconds{job="bank", instance="m1", kind="order"}', values: 0x20 240x2 0x60}
      - {series: 'protocluster_calls{job="bank", instance="m1", kind="order", method="Charge", status="parked"}', values: 0x80}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertstate="firing"}[20m])
        eval_time: 20m
        exp_samples: []

  - name: a lasting database outage and overload
    interval: 15s
    input_series:
      - {series: 'protocluster_state_outage_seconds{job="bank", instance="m1"}', values: 0+15x80}
      - {series: 'protocluster_state_errors_total{job="bank", instance="m1"}', values: 0+15x80}
      - {series: 'protocluster_state_save_duration_seconds_bucket{job="bank", instance="m1", le="0.524288"}', values: 0+10x80}
      - {series: 'protocluster_state_save_duration_seconds_bucket{job="bank", instance="m1", le="2.097152"}', values: 0+100x80}
      - {series: 'protocluster_state_save_duration_seconds_bucket{job="bank", instance="m1", le="+Inf"}', values: 0+100x80}
      - {series: 'protocluster_queue_wait_seconds{job="bank", instance="m1"}', values: 3x80}
      - {series: 'protocluster_stalled_seconds{job="bank", instance="m1", kind="order"}', values: 0+15x80}
      - {series: 'protocluster_stalled_seconds{job="bank", instance="m1", kind="user"}', values: 60x80}
      - {series: 'protocluster_messages_shed_total{job="bank", instance="m1"}', values: 0+10x80}
      - {series: 'protocluster_work_lag_seconds{job="bank", instance="m1", kind="order", work="reminders"}', values: 1200x80}
      - {series: 'protocluster_work_lag_seconds{job="bank", instance="m1", kind="order", work="calls"}', values: 1200x80}
      - {series: 'protocluster_kind_outbox_failing_seconds{job="bank", instance="m1", kind="order"}', values: 1200x2 0x78}
      - {series: 'protocluster_calls{job="bank", instance="m1", kind="order", method="Charge", status="parked"}', values: 1x80}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples:
          - {labels: '{alertname="ProtoclusterStateStoreOut"}', value: 1}
          - {labels: '{alertname="ProtoclusterStateStoreErrors"}', value: 1}
          - {labels: '{alertname="ProtoclusterStalled"}', value: 1}
          - {labels: '{alertname="ProtoclusterSavesSlow"}', value: 1}
          - {labels: '{alertname="ProtoclusterQueueWaitHigh"}', value: 1}
          - {labels: '{alertname="ProtoclusterOverloaded"}', value: 1}
          - {labels: '{alertname="ProtoclusterWorkStuck"}', value: 2}
          - {labels: '{alertname="ProtoclusterOutboxParked"}', value: 1}

  - name: a pause that outlasts a restart, and a brief one
    interval: 1m
    input_series:
      - {series: 'protocluster_paused_seconds{job="bank", instance="m1", kind="order", method="Charge"}', values: 0+60x9 stale}
      - {series: 'protocluster_paused_seconds{job="bank", instance="m2", kind="order", method="Charge"}', values: _x11 660+60x4 stale}
      - {series: 'protocluster_paused_seconds{job="bank", instance="m1", kind="mailer"}', values: _x7 0+60x3 stale}
    alert_rule_test:
      - eval_time: 10m
        alertname: ProtoclusterPaused
        exp_alerts:
          - exp_labels: {severity: warning, job: bank, kind: order, method: Charge}
            exp_annotations:
              summary: An operator has paused order.Charge in bank for 9m 0s.
              description: Its background work is waiting. List the pauses with "member admin pauses", and end them with "member admin resume".
      - eval_time: 20m
        alertname: ProtoclusterPaused
        exp_alerts: []

  - name: a dead endpoint hides no other kind, and a long queue that moves has not stalled
    interval: 15s
    input_series:
      - {series: 'protocluster_kind_outbox_failing_seconds{job="bank", instance="m1", kind="webhook"}', values: 86400x80}
      - {series: 'protocluster_kind_outbox_failing_seconds{job="bank", instance="m1", kind="order"}', values: 0+15x80}
      - {series: 'protocluster_work_lag_seconds{job="bank", instance="m1", kind="order", work="calls"}', values: 0+15x80}
      - {series: 'protocluster_work_lag_seconds{job="bank", instance="m1", kind="mailer", work="calls"}', values: 0x80}
      - {series: 'protocluster_queue_remaining_seconds{job="bank", instance="m1", kind="mailer", method="Send"}', values: 39600x80}
    promql_expr_test:
      - expr: count by (alertname, kind) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="ProtoclusterOutboxFailing", kind="webhook"}', value: 1}
          - {labels: '{alertname="ProtoclusterWorkStuck", kind="order"}', value: 1}
          - {labels: '{alertname="ProtoclusterQueueLong", kind="mailer"}', value: 1}

  - name: slow calls and long drains are healthy
    interval: 1m
    input_series:
      - {series: 'protocluster_work_lag_seconds{job="bank", instance="m1", kind="order", work="calls"}', values: 840x30}
      - {series: 'protocluster_ready{job="bank", instance="m1"}', values: 1x9 0x9 1x10}
      - {series: 'protocluster_draining{job="bank", instance="m1"}', values: 0x9 1x9 0x10}
      - {series: 'protocluster_ready{job="bank", instance="m2"}', values: 1x30}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertstate="firing"}[30m])
        eval_time: 30m
        exp_samples: []

  - name: one cluster loses all of its members, and another loses one
    interval: 1m
    input_series:
      - {series: 'protocluster_ready{job="bank", instance="m1"}', values: 1x4 stale}
      - {series: 'protocluster_ready{job="shop", instance="m1"}', values: 1x4 stale}
      - {series: 'protocluster_ready{job="shop", instance="m2"}', values: 1x60}
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"} and ALERTS offset 52m)
        eval_time: 60m
        exp_samples:
          - {labels: '{alertname="ProtoclusterNobodyReady", job="bank"}', value: 1}

  - name: all members drain or keep crashing, and a lone member restarts
    interval: 30s
    input_series:
      - {series: 'protocluster_ready{job="drains", instance="m1"}', values: 1 0x9}
      - {series: 'protocluster_draining{job="drains", instance="m1"}', values: 0 1x9}
      - {series: 'protocluster_ready{job="crashes", instance="m1"}', values: 1 0 stale _ 0 stale _ 0 stale _}
      - {series: 'protocluster_ready{job="restarts", instance="m1"}', values: 1 0 stale 0 1x6}
    promql_expr_test:
      - expr: count by (alertname, job) (count_over_time(ALERTS{alertstate="firing"}[5m]))
        eval_time: 4m
        exp_samples:
          - {labels: '{alertname="ProtoclusterNobodyReady", job="drains"}', value: 1}
          - {labels: '{alertname="ProtoclusterNobodyReady", job="crashes"}', value: 1}

  - name: 15% of the attempts fail in one long queue, and 5% in another
    interval: 1m
    input_series:
      - {series: 'protocluster_kind_outbox_failing_seconds{job="bank", kind="webhook"}', values: 1200x10}
      - {series: 'protocluster_calls{job="bank", kind="webhook", method="Send", status="queued"}', values: 2000x10}
      - {series: 'protocluster_limited_attempts_total{job="bank", kind="webhook", method="Send", outcome="succeeded"}', values: 0+85x10}
      - {series: 'protocluster_limited_attempts_total{job="bank", kind="webhook", method="Send", outcome="failed"}', values: 0+15x10}
      - {series: 'protocluster_kind_outbox_failing_seconds{job="bank", kind="mailer"}', values: 1200x10}
      - {series: 'protocluster_calls{job="bank", kind="mailer", method="Send", status="queued"}', values: 2000x10}
      - {series: 'protocluster_limited_attempts_total{job="bank", kind="mailer", method="Send", outcome="succeeded"}', values: 0+95x10}
      - {series: 'protocluster_limited_attempts_total{job="bank", kind="mailer", method="Send", outcome="failed"}', values: 0+5x10}
    promql_expr_test:
      - expr: count by (alertname, kind) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="ProtoclusterOutboxFailing", kind="webhook"}', value: 1}

  - name: a subscriber misses one publication
    interval: 1m
    input_series:
      - {series: 'protocluster_publications_missed_total{job="bank", instance="m1"}', values: 0x5 1x5}
      - {series: 'protocluster_publications_missed_total{job="bank", instance="m2"}', values: 7x11}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - {labels: '{alertname="ProtoclusterPublicationsMissed", instance="m1"}', value: 1}
