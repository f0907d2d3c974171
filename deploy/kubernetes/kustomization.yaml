# Three nodes, two gateways and an etcd. It needs three files first; README.md has the commands.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: kamaitachi
labels:
  - pairs: {app.kubernetes.io/part-of: kamaitachi}
resources: [namespace.yaml, nodes.yaml, gateways.yaml, etcd.yaml]
# components: [feeder, backup] # each needs files of its own
images:
  - {name: kamaitachi, newName: kamaitachi, newTag: latest} # where your cluster finds the image of deploy/docker/Dockerfile
configMapGenerator:
  - name: nodes
    files: [kamaitachi-0.ini=master.ini, kamaitachi-1.ini=slave.ini, kamaitachi-2.ini=slave.ini]
secretGenerator:
  - name: access
    files: [secrets/cluster.secret, secrets/users, secrets/peer.token]
