# A template for your own cluster. Copy this directory and replace the names. The namespace needs
# its own Secret member-tls, which docs/kubernetes.md shows how to create.
#
#   kubectl create namespace shop
#   kubectl apply -k deploy/kubernetes/shop
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../base
namespace: shop
images:
  - name: member
    newName: registry.example.com/shop
    newTag: "1.0"
replicas:
  - name: member
    count: 3
patches:
  # The cluster name must be the same in both patches.
  - patch: |-
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: member
      spec:
        template:
          spec:
            containers:
              - name: member
                env:
                  - name: MEMBER_CLUSTER
                    value: shop
  - patch: |-
      - op: replace
        path: /rules/0/resourceNames
        value: [protocluster-shop-view, protocluster-shop-join]
    target:
      kind: Role
