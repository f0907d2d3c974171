# What nodes and clients find each node by. A node is listed before it is ready: three form a cluster, and only then are they ready.
apiVersion: v1
kind: Service
metadata: {name: nodes}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: node}
  ports:
    - {name: native, port: 7080}
    - {name: http, port: 8080}
    - {name: replication, port: 6080}
---
# One node at a time may be away on purpose, since three need two.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: nodes}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app.kubernetes.io/name: node}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: kamaitachi}
spec:
  serviceName: nodes
  replicas: 3
  # Pods start in parallel, because none is ready without the others. With that policy a RollingUpdate deletes a pod even while another
  # is unready, which loses the majority, and it ignores the PodDisruptionBudget. So update.sh replaces the pods instead.
  podManagementPolicy: Parallel
  updateStrategy: {type: OnDelete}
  minReadySeconds: 10
  selector: {matchLabels: {app.kubernetes.io/name: node}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: node}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 60
      securityContext: {runAsNonRoot: true, runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532, fsGroupChangePolicy: OnRootMismatch, seccompProfile: {type: RuntimeDefault}}
      topologySpreadConstraints:
        - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {app.kubernetes.io/name: node}}}
      containers:
        - name: node
          image: kamaitachi
          args:
            - node
            - -config=/etc/kamaitachi/$(POD_NAME).ini
            - -set=server.service_name=$(POD_NAME)
            - -set=server.service_addr=$(POD_NAME).nodes:8080
            - -set=memory.limit=$(MEMORY)
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: MEMORY, valueFrom: {resourceFieldRef: {resource: requests.memory}}}
          resources:
            requests: {cpu: "1", memory: 2Gi}
            limits: {memory: 3Gi} # what the node does not count: the system's buffers, and moments of the garbage collector
          ports:
            - {name: native, containerPort: 7080}
            - {name: http, containerPort: 8080}
            - {name: replication, containerPort: 6080}
          startupProbe: {httpGet: {path: /livez, port: http}, periodSeconds: 2, failureThreshold: 60}
          livenessProbe: {httpGet: {path: /livez, port: http}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
          readinessProbe: {httpGet: {path: /readyz, port: http}, periodSeconds: 5, timeoutSeconds: 3}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: data, mountPath: /var/lib/kamaitachi}
            - {name: config, mountPath: /etc/kamaitachi, readOnly: true}
            - {name: access, mountPath: /run/kamaitachi, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: tmp, emptyDir: {}}
        - {name: config, configMap: {name: nodes}}
        - {name: access, secret: {secretName: access, defaultMode: 0400}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 20Gi}}
