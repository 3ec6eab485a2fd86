apiVersion: v2
name: sampan
description: A Sampan cluster with the etcd API, the key-value store and the message queue (experimental)
version: 0.5.0
appVersion: 0.5.0
kubeVersion: ">=1.29.0-0"
