# Runs `sampan pods follow`. Set the image and --endpoints, then: kubectl apply -f pods.yaml
# docs/operate/kubernetes-pods.md explains the alarms and the repair.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: sampan-pods
  namespace: kube-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: sampan-pods
rules:
  - {apiGroups: [""], resources: [pods, nodes, events], verbs: [list, watch]}
  # Only --repair needs the following two rules.
  - {apiGroups: [""], resources: [nodes], verbs: [patch]}
  - {apiGroups: [""], resources: [pods/eviction], verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: sampan-pods
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: sampan-pods}
subjects:
  - {kind: ServiceAccount, name: sampan-pods, namespace: kube-system}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: sampan-pods
  namespace: kube-system
  labels: {app: sampan-pods}
spec:
  # One instance is active. The standby takes over if the node of the active instance fails.
  replicas: 2
  selector:
    matchLabels: {app: sampan-pods}
  template:
    metadata:
      labels: {app: sampan-pods}
      annotations: {prometheus.io/scrape: "true", prometheus.io/port: "2392"}
    spec:
      serviceAccountName: sampan-pods
      priorityClassName: system-cluster-critical
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: sampan-pods}
      containers:
        - name: sampan
          image: sampan:0.5.0
          args:
            - pods
            - follow
            # The cluster of kubernetes.yaml, in the namespace default.
            - --endpoints=http://sampan-client.default:2379
            - --listen-metrics-address=0.0.0.0:2392
            # Experimental:
            # - --repair
          env:
            # The runtime would create a socket in /tmp for debuggers.
            - {name: DOTNET_EnableDiagnostics, value: "0"}
          ports:
            - {name: metrics, containerPort: 2392}
          livenessProbe:
            httpGet: {path: /livez, port: metrics}
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            timeoutSeconds: 10
          resources:
            requests: {cpu: 50m, memory: 150Mi}
            limits: {memory: 512Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
