# Typical policies of a shared cluster, for kubernetes-disasters.sh.
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: { name: locks }
value: 1000
---
apiVersion: v1
kind: LimitRange
metadata: { name: locks }
spec:
  limits: [{ type: Container, min: { cpu: 100m } }]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: locks }
spec:
  matchConstraints:
    namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: lockservice } }
    resourceRules: [{ apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods] }]
  validations:
    - message: A pod needs the values of the test.
      expression: >-
        has(object.spec.priorityClassName) && has(object.metadata.labels.team) && has(object.metadata.annotations.owner)
        && object.spec.securityContext.fsGroup == 2000
        && (object.spec.containers + object.spec.?initContainers.orValue([])).all(c, has(c.resources.limits.memory))
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: locks }
spec: { policyName: locks, validationActions: [Deny] }
