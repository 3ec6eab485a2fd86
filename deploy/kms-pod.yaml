# Runs the KMS plug-in as a static pod: copy this file to /etc/kubernetes/manifests on each control plane node. Replace
# the image with yours, and the endpoints with the API server's --etcd-servers. See docs/operate/kubernetes-secrets.md.
apiVersion: v1
kind: Pod
metadata:
  name: sampan-kms
  namespace: kube-system
spec:
  # The pod network needs the API server, which needs this pod.
  hostNetwork: true
  priorityClassName: system-node-critical
  priority: 2000001000
  containers:
    - name: kms
      image: sampan:0.5.0
      imagePullPolicy: IfNotPresent
      args:
        - kms
        - serve
        - --socket=/run/sampan-kms/kms.sock
        - --private-key=/keys/node.key
        - --endpoints=https://127.0.0.1:2379
        - --cacert=/keys/ca.crt
        - --cert=/keys/client.crt
        - --key=/keys/client.key
        - --listen-metrics-address=127.0.0.1:2391
      livenessProbe:
        httpGet: {host: 127.0.0.1, port: 2391, path: /livez}
        timeoutSeconds: 10
        failureThreshold: 6
      readinessProbe:
        httpGet: {host: 127.0.0.1, port: 2391, path: /readyz}
      resources:
        requests: {cpu: 10m, memory: 100Mi}
      securityContext:
        # The keys belong to root.
        runAsUser: 0
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
        seccompProfile: {type: RuntimeDefault}
      volumeMounts:
        - {name: socket, mountPath: /run/sampan-kms}
        - {name: node-key, mountPath: /keys/node.key, readOnly: true}
        - {name: ca, mountPath: /keys/ca.crt, readOnly: true}
        - {name: client-cert, mountPath: /keys/client.crt, readOnly: true}
        - {name: client-key, mountPath: /keys/client.key, readOnly: true}
  volumes:
    - {name: socket, hostPath: {path: /run/sampan-kms, type: DirectoryOrCreate}}
    - {name: node-key, hostPath: {path: /etc/sampan-kms/node.key, type: File}}
    - {name: ca, hostPath: {path: /etc/kubernetes/pki/etcd/ca.crt, type: File}}
    - {name: client-cert, hostPath: {path: /etc/kubernetes/pki/apiserver-etcd-client.crt, type: File}}
    - {name: client-key, hostPath: {path: /etc/kubernetes/pki/apiserver-etcd-client.key, type: File}}
