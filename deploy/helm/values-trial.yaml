# A trial on one node, such as kind or minikube. Not for production: the node's failure stops the service, and sustained load fills the disks.
replicas: 1
resources:
  requests: { cpu: 100m }
zookeeper:
  allowSharedNodes: true
  heapMegabytes: 256
  storage: 2Gi
