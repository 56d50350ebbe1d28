# The service. Its instances keep nothing themselves, so there can be any number of them.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}
  labels: {{ include "lockservice.labels" $ }}
spec:
  replicas: {{ .Values.replicas }}
  selector:
    matchLabels: {{ include "lockservice.labels" $ }}
  strategy:
    # One comes before one goes.
    rollingUpdate: { maxSurge: 1, maxUnavailable: 0 }
  template:
    metadata:
      labels: {{ include "lockservice.labels" $ }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      # After preStop and SIGTERM an instance needs up to 10 s to answer those who wait.
      terminationGracePeriodSeconds: 20
      securityContext:
        runAsNonRoot: true
        seccompProfile: { type: RuntimeDefault }
      # Nodes without a zone count for no spread constraint. This holds for them, too.
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{ include "lockservice.labels" $ }}
      topologySpreadConstraints:
        {{- range list "topology.kubernetes.io/zone" "kubernetes.io/hostname" }}
        - maxSkew: 1
          topologyKey: {{ . }}
          whenUnsatisfiable: ScheduleAnyway
          # Those of an update are spread among themselves. Otherwise both may come to one machine, beside old ones that go.
          matchLabelKeys: [pod-template-hash]
          labelSelector:
            matchLabels: {{ include "lockservice.labels" $ }}
        {{- end }}
      containers:
        - name: lockservice
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          env:
            {{- range $name, $value := mergeOverwrite (include "lockservice.settings" . | fromYaml) .Values.settings }}
            {{- /* Helm would write a million as 1e+06. */}}
            - { name: LockService__{{ $name }}, value: {{ kindIs "string" $value | ternary $value (toJson $value) | quote }} }
            {{- end }}
            {{- if .Values.secrets.tls }}
            - { name: ASPNETCORE_URLS, value: "https://0.0.0.0:8080" }
            - { name: Kestrel__Certificates__Default__Path, value: /secrets/tls/tls.crt }
            - { name: Kestrel__Certificates__Default__KeyPath, value: /secrets/tls/tls.key }
            {{- end }}
            {{- range .Values.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          lifecycle:
            # It serves as ever until all nodes have taken it out of the Service.
            preStop:
              sleep: { seconds: 5 }
          ports:
            - { name: api, containerPort: 8080 }
          # A restart does not bring ZooKeeper back. So only readiness asks for it.
          livenessProbe:
            httpGet: { path: /livez, port: api, scheme: {{ include "lockservice.scheme" . | upper }} }
            periodSeconds: 10
            timeoutSeconds: 3
          readinessProbe:
            httpGet: { path: /readyz, port: api, scheme: {{ include "lockservice.scheme" . | upper }} }
            periodSeconds: 1
            timeoutSeconds: 3
          startupProbe:
            httpGet: { path: /livez, port: api, scheme: {{ include "lockservice.scheme" . | upper }} }
            periodSeconds: 1
            failureThreshold: 60
          resources: {{ toJson .Values.resources }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: tmp, mountPath: /tmp }
            {{- range $kind, $secret := .Values.secrets }}{{ if $secret }}
            - { name: {{ $kind }}, mountPath: /secrets/{{ $kind }}, readOnly: true }
            {{- end }}{{ end }}
      volumes:
        - name: tmp
          emptyDir: {}
        {{- range $kind, $secret := .Values.secrets }}{{ if $secret }}
        - name: {{ $kind }}
          secret: { secretName: {{ quote $secret }} }
        {{- end }}{{ end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{ include "lockservice.labels" $ }}
spec:
  selector: {{ include "lockservice.labels" $ }}
  ports:
    - { name: api, port: 8080, targetPort: api }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ include "lockservice.labels" $ }}
{{- if .Values.networkPolicy.enabled }}
---
# Pods of this namespace, and of those with the label lockservice-client: "true".
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name }}
spec:
  podSelector:
    matchLabels: {{ include "lockservice.labels" $ }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector: {}
        - namespaceSelector:
            matchLabels: { lockservice-client: "true" }
      ports:
        - { port: api }
{{- end }}
