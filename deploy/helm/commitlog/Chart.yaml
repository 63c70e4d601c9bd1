apiVersion: v2
name: commitlog
description: A distributed commit log, with certificates, monitoring and disruption budget.
type: application
version: 0.5.0
appVersion: 0.5.0
kubeVersion: ">=1.28.0-0"
