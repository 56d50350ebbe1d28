settings: { Anonymous: true }
image: { pullPolicy: Always }
podAnnotations: { example.com/owner: lockservice }
podLabels: { team: lockservice, app.kubernetes.io/name: ignored }
priorityClassName: lockservice
podSecurityContext: { runAsNonRoot: true, seccompProfile: { type: RuntimeDefault }, supplementalGroups: [7] }
zookeeper:
  podAnnotations: { example.com/owner: zookeeper }
  podLabels: { team: zookeeper, app.kubernetes.io/component: ignored }
  priorityClassName: zookeeper
  podSecurityContext: { runAsNonRoot: true, seccompProfile: { type: RuntimeDefault }, supplementalGroups: [7] }
  resources: { limits: { cpu: 2 } }
