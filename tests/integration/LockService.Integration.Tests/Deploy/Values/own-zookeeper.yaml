secrets: { principals: principals, zookeeper: password }
settings:
  ZooKeeper: ["zk1:2281", "zk2:2281", "zk3:2281"]
  ZooKeeperTls: true
  ZooKeeperDigestUser: lockservice
  ZooKeeperDigestPasswordFile: /secrets/zookeeper/password
networkPolicy: { enabled: false }
