# What applications connect to: kamas:// or kama://kamaitachi:9100, http://kamaitachi:9000.
apiVersion: v1
kind: Service
metadata: {name: kamaitachi}
spec:
  selector: {app.kubernetes.io/name: gateway}
  ports:
    - {name: native, port: 9100}
    - {name: http, port: 9000}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: gateways}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app.kubernetes.io/name: gateway}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: gateway}
spec:
  replicas: 2
  strategy: {rollingUpdate: {maxUnavailable: 0, maxSurge: 1}}
  selector: {matchLabels: {app.kubernetes.io/name: gateway}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: gateway}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 60
      securityContext: {runAsNonRoot: true, runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532, seccompProfile: {type: RuntimeDefault}}
      topologySpreadConstraints:
        - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {app.kubernetes.io/name: gateway}}}
      containers:
        - name: gateway
          image: kamaitachi
          args:
            - gateway
            - -set=server.bind=0.0.0.0
            - -set=server.service_name=$(POD_NAME)
            - -set=server.service_addr=kamaitachi:9000
            - -set=http.allowed_hosts=kamaitachi.kamaitachi,kamaitachi.kamaitachi.svc,kamaitachi.kamaitachi.svc.cluster.local
            - -set=etcd.endpoints=etcd:2379
            - -set=etcd.last_known=
            - -set=auth.users_file=/run/kamaitachi/users
            - -set=auth.token_file=/run/kamaitachi/peer.token
            - -set=tls.allow_plaintext=true
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
          resources:
            requests: {cpu: 500m, memory: 512Mi}
            limits: {memory: 1Gi}
          ports:
            - {name: native, containerPort: 9100}
            - {name: http, containerPort: 9000}
          # The Service sends new connections to a terminating pod until every proxy has seen the change. The kubelet sleeps; no shell is needed.
          lifecycle: {preStop: {sleep: {seconds: 10}}}
          livenessProbe: {httpGet: {path: /livez, port: http}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
          readinessProbe: {httpGet: {path: /readyz, port: http}, periodSeconds: 5, timeoutSeconds: 3}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: access, mountPath: /run/kamaitachi, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: tmp, emptyDir: {}}
        - name: access
          secret: {secretName: access, defaultMode: 0400, items: [{key: users, path: users}, {key: peer.token, path: peer.token}]}
