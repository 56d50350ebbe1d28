settings: { Anonymous: true }
ingress: { enabled: true, host: locks.example, tlsSecret: locks-example }
