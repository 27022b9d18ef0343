apiVersion: apps/v1
kind: Deployment
metadata:
  name: member
  labels:
    app.kubernetes.io/name: member
spec:
  replicas: 5
  selector:
    matchLabels:
      app.kubernetes.io/name: member
  # Start each new member before stopping an old one, so that requests never wait. Terminating
  # pods don't count, so several old members may be draining at once.
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  template:
    metadata:
      labels:
        app.kubernetes.io/name: member
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "9090"
    spec:
      serviceAccountName: member
      # Otherwise a Service named member-api would define variables such as MEMBER_API_PORT.
      enableServiceLinks: false
      # On SIGTERM, a member may keep serving for MEMBER_SHUTDOWN_DELAY (5s), wait 5s for calls
      # in flight, and hand off its actors for MEMBER_DRAIN (30s). Draining members still vote on
      # leases, so killing most of them at once pauses strict kinds for 82 seconds.
      terminationGracePeriodSeconds: 45
      # Spread the members out, so that one machine failure takes down as few as possible.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: member
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      # Create this Secret first, as docs/kubernetes.md shows. The pods wait until it exists.
      volumes:
        - name: tls
          secret:
            secretName: member-tls
            defaultMode: 0440
      containers:
        - name: member
          image: member
          # For an untagged image, the default policy would always pull from a registry.
          imagePullPolicy: IfNotPresent
          env:
            - name: MEMBER_CLUSTER
              value: workshop
            - name: MEMBER_PROVIDER
              value: kubernetes
            - name: MEMBER_LOOKUP
              value: partition
            # Keep this above your slowest call, and raise terminationGracePeriodSeconds with it.
            - name: MEMBER_DRAIN
              value: 30s
            # If the process crashes, the other members need not wait for its lease to expire.
            - name: MEMBER_PARENT
              value: "true"
            # Pod addresses aren't known in advance, so all members share a certificate for one name.
            - name: MEMBER_TLS_SERVER_NAME
              value: member
            - name: MEMBER_TLS_CERT
              value: /etc/member/tls/tls.crt
            - name: MEMBER_TLS_KEY
              value: /etc/member/tls/tls.key
            - name: MEMBER_TLS_CA
              value: /etc/member/tls/ca.crt
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            - name: MEMBER_NAME
              value: $(POD_NAME)
            # For IPv6-only pods, use [$(POD_IP)]:7000.
            - name: MEMBER_ADDRESS
              value: $(POD_IP):7000
            - name: MEMBER_HTTP
              value: :9090
          volumeMounts:
            - name: tls
              mountPath: /etc/member/tls
              readOnly: true
          ports:
            - name: cluster
              containerPort: 7000
            - name: http
              containerPort: 9090
          # A rolling update waits for each new member to become ready.
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
            periodSeconds: 1
            timeoutSeconds: 2
          # A member serves no probes while it migrates its own tables, so allow ten minutes for that.
          startupProbe:
            httpGet:
              path: /livez
              port: http
            periodSeconds: 1
            timeoutSeconds: 2
            failureThreshold: 600
          # This fails only if the member cannot recover without a restart.
          livenessProbe:
            httpGet:
              path: /livez
              port: http
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 3
          resources:
            requests:
              cpu: 250m
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
