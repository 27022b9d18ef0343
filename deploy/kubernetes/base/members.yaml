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
  # A member joins before another leaves, one at a time, so that nothing has to wait.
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
      # When it is told to end, a member hands over what it hosts, for MEMBER_DRAIN at most,
      # and then ends by itself.
      terminationGracePeriodSeconds: 40
      # Two members on one machine fail together.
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
      containers:
        - name: member
          image: member
          # Without a tag Kubernetes would ask a registry each time.
          imagePullPolicy: IfNotPresent
          env:
            - name: MEMBER_CLUSTER
              value: workshop
            - name: MEMBER_PROVIDER
              value: kubernetes
            - name: MEMBER_LOOKUP
              value: partition
            - name: MEMBER_DRAIN
              value: 30s
            # If the process crashes, the others need not wait for its lease.
            - name: MEMBER_PARENT
              value: "true"
            # Without these limits, memory use grows with every identity ever called.
            - name: MEMBER_IDLE_TIMEOUT
              value: 10m
            - name: MEMBER_MAX_ACTIVE
              value: "10000"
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
            # Where pods have IPv6 addresses alone, write [$(POD_IP)]:7000.
            - name: MEMBER_ADDRESS
              value: $(POD_IP):7000
            - name: MEMBER_HTTP
              value: :9090
          ports:
            - name: cluster
              containerPort: 7000
            - name: http
              containerPort: 9090
          # Ready is who can do its part. An update waits for that.
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
            periodSeconds: 1
            timeoutSeconds: 2
          # All but one fault mend themselves: only that one ends the process.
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
