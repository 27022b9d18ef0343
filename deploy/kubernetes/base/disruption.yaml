# Node drains evict one member at a time. If a majority of the voters is lost at once, strict
# kinds pause for 82 seconds.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: member
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: member
