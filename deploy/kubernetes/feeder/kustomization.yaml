apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: [feeder.yaml]
secretGenerator:
  - {name: feeder, envs: [secrets/env]}
  - {name: feeds, files: [secrets/feeds.ini]}
