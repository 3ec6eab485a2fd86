# The file for the API server's flag --encryption-provider-config. See docs/operate/kubernetes-secrets.md.
apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
  - resources: [secrets]
    # The first provider writes, and all of them read. The name is stored with each secret, so never change it.
    providers:
      - kms: {apiVersion: v2, name: sampan, endpoint: "unix:///run/sampan-kms/kms.sock"}
      - identity: {}
