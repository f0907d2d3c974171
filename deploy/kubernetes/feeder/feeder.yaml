# One pod feeds, and the other is its standby. They need no probes: the standby takes over from a feeder that hangs.
apiVersion: apps/v1
kind: Deployment
metadata: {name: feeder}
spec:
  replicas: 2
  strategy: {type: Recreate} # two configurations never run at once
  selector: {matchLabels: {app.kubernetes.io/name: feeder}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: feeder}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext: {runAsNonRoot: true, runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532, seccompProfile: {type: RuntimeDefault}}
      topologySpreadConstraints:
        - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {app.kubernetes.io/name: feeder}}}
      containers:
        - name: feeder
          image: kamaitachi
          args: [feed, -config=/etc/kamaitachi/feeds.ini]
          env:
            - {name: KAMAITACHI_ADDR, value: "kamaitachi-0.nodes:7080,kamaitachi-1.nodes:7080,kamaitachi-2.nodes:7080"}
          envFrom: [{secretRef: {name: feeder}}]
          resources:
            requests: {cpu: 250m, memory: 512Mi}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: feeds, mountPath: /etc/kamaitachi, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: tmp, emptyDir: {}}
        - {name: feeds, secret: {secretName: feeds, defaultMode: 0400}}
