apiVersion: v2
name: zabd
description: An ensemble of zabd, the coordination service that speaks ZooKeeper's protocol
type: application
version: 0.7.0
appVersion: 0.7.0
kubeVersion: ">=1.27.0-0"
