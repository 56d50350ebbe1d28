{{- if .Values.ingress.enabled }}
{{- $host := required "Set ingress.host to the host name that clients use." .Values.ingress.host }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ include "lockservice.fullname" . }}
  labels:
    {{- include "lockservice.labels" . | nindent 4 }}
  annotations:
    {{- mergeOverwrite (include "lockservice.ingressAnnotations" . | fromYaml) .Values.ingress.annotations | toYaml | nindent 4 }}
spec:
  ingressClassName: {{ quote .Values.ingress.className }}
  {{- with .Values.ingress.tlsSecret }}
  tls:
    - { hosts: [{{ quote $host }}], secretName: {{ quote . }} }
  {{- end }}
  rules:
    - host: {{ quote $host }}
      http:
        paths:
          - path: {{ .Values.settings.PathBase | default "/" | quote }}
            pathType: Prefix
            backend:
              service: { name: {{ include "lockservice.fullname" . }}, port: { name: api } }
{{- end }}
