apiVersion: v2
name: walrus
description: Walrus, a distributed message streaming platform - its operator, and a cluster if wanted.
type: application
version: 0.10.0
appVersion: 0.10.0
kubeVersion: '>=1.31.0-0'
keywords: [streaming, messaging, log]
