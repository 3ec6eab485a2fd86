# Three members without TLS, users or backups, for tests. The Helm chart has these (README.md).
# Push the image or load it on each node, then: kubectl apply -f kubernetes.yaml
# Clients use http://sampan-client:2379 and sampan-client:9092. After the first start, set
# --initial-cluster-state=existing.

# The names of the members: sampan-0.sampan, sampan-1.sampan, sampan-2.sampan.
apiVersion: v1
kind: Service
metadata:
  name: sampan
  labels: {app: sampan}
spec:
  clusterIP: None
  # At the first start, members must find each other before they are ready.
  publishNotReadyAddresses: true
  selector: {app: sampan}
  ports:
    - {name: client, port: 2379}
    - {name: peer, port: 2380}
---
# The members that can serve.
apiVersion: v1
kind: Service
metadata:
  name: sampan-client
  labels: {app: sampan}
spec:
  selector: {app: sampan}
  ports:
    - {name: client, port: 2379}
    - {name: kafka, port: 9092}
---
# The receivers of alarms (docs/operate/alarms.md).
apiVersion: v1
kind: Secret
metadata:
  name: sampan-alarms
stringData:
  alarms.json: "{}"
---
# Clients must be in this namespace, except for pods.yaml.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: sampan
spec:
  podSelector:
    matchLabels: {app: sampan}
  ingress:
    - ports: [{port: 2380}]
      from: [{podSelector: {matchLabels: {app: sampan}}}]
    - ports: [{port: 2379}, {port: 9092}]
      from:
        - podSelector: {}
        - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}
          podSelector: {matchLabels: {app: sampan-pods}}
---
# Only one member at a time may be stopped for maintenance: two are needed.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: sampan
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: sampan}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: sampan
  labels: {app: sampan}
spec:
  serviceName: sampan
  replicas: 3
  # The first start needs all members at the same time.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: sampan}
  template:
    metadata:
      labels: {app: sampan}
    spec:
      # A leader transfers its leadership before it stops.
      terminationGracePeriodSeconds: 60
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: {type: RuntimeDefault}
      # Two members on one machine would fail together.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app: sampan}
      containers:
        - name: sampan
          image: sampan:0.5.0
          args:
            - server
            - --name=$(POD_NAME)
            - --data-dir=/var/lib/sampan/data
            - --listen-client-urls=http://0.0.0.0:2379
            - --advertise-client-urls=http://$(POD_NAME).sampan.$(POD_NAMESPACE).svc:2379
            - --listen-kafka-address=0.0.0.0:9092
            - --alarm-file=/run/sampan/alarms/alarms.json
            - --listen-peer-urls=http://0.0.0.0:2380
            - --initial-advertise-peer-urls=http://$(POD_NAME).sampan:2380
            - --initial-cluster-state=new
            - --initial-cluster=sampan-0=http://sampan-0.sampan:2380,sampan-1=http://sampan-1.sampan:2380,sampan-2=http://sampan-2.sampan:2380
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
            # The runtime would create a socket in /tmp for debuggers.
            - {name: DOTNET_EnableDiagnostics, value: "0"}
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: kafka, containerPort: 9092}
          # Reading a large log can take minutes. Until then, the port does not answer.
          startupProbe:
            httpGet: {path: /livez, port: client}
            periodSeconds: 5
            timeoutSeconds: 10
            failureThreshold: 120
          livenessProbe:
            httpGet: {path: /livez, port: client}
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
          # Kubernetes stops the next member as soon as this one is ready, so it must have all its data by then.
          readinessProbe:
            httpGet: {path: "/readyz?include=caught_up", port: client}
            periodSeconds: 5
            timeoutSeconds: 10
          resources:
            requests: {cpu: 500m, memory: 1Gi}
            # .NET uses three quarters of it, and a quarter of these is the quota of the data: 384 MiB.
            limits: {memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/sampan}
            - {name: alarms, mountPath: /run/sampan/alarms}
      volumes:
        - {name: alarms, secret: {secretName: sampan-alarms}}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
