# A cluster of five members that uses the Kubernetes API for membership, so there is nothing else
# to install. The members need the Secret member-tls, which docs/kubernetes.md shows how to create.
#
#   docker build --tag member:latest --file cmd/member/Dockerfile .
#   kind load docker-image member:latest
#   kubectl apply -k deploy/kubernetes/base
#
# The image is not published, so these commands build it and load it into kind, a local Kubernetes
# cluster. To set your own cluster name, namespace and image, copy ../shop.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - account.yaml
  - members.yaml
  - service.yaml
  - disruption.yaml
