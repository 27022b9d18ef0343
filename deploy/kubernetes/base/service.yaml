# Exposes each member's /metrics endpoint. Members and clients don't use it for discovery.
apiVersion: v1
kind: Service
metadata:
  name: member
  labels:
    app.kubernetes.io/name: member
spec:
  clusterIP: None
  selector:
    app.kubernetes.io/name: member
  ports:
    - name: http
      port: 9090
      targetPort: http
