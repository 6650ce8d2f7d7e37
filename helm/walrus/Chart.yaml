apiVersion: v2
name: walrus
description: Walrus, a distributed message streaming platform - its operator, and a cluster if wanted.
type: application
version: 0.11.0-dev
appVersion: 0.11.0-dev
kubeVersion: '>=1.31.0-0'
keywords: [streaming, messaging, log]
