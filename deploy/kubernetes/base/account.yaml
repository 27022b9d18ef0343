# Members need access only to their cluster's two ConfigMaps, which they create themselves. The
# names of the ConfigMaps include the cluster name.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: member
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: member
rules:
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [protocluster-workshop-view, protocluster-workshop-join]
    verbs: [get, watch, create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: member
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: member
subjects:
  - kind: ServiceAccount
    name: member
