apiVersion: v2
name: lockservice
description: Locks, counters, queues and leader election over HTTP, on Apache ZooKeeper
version: 0.1.0
appVersion: 0.1.0
# For a preStop hook that sleeps without a shell.
kubeVersion: ">=1.30.0-0"
