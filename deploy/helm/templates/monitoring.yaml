{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "lockservice.fullname" . }}
  labels:
    {{- mergeOverwrite (include "lockservice.labels" . | fromYaml) .Values.serviceMonitor.labels | toYaml | nindent 4 }}
spec:
  # Without jobLabel, the job is named after the Service, as the alerts expect.
  selector:
    matchLabels: {{ include "lockservice.selectorLabels" . }}
  endpoints:
    - {{ merge (dict "port" "api" "scheme" (include "lockservice.scheme" .)) .Values.serviceMonitor.endpoint | toJson }}
{{- if not .Values.settings.ZooKeeper }}
---
# The alert ZooKeeperDigestMismatch needs the metrics of the ZooKeeper servers.
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "lockservice.zookeeperFullname" . }}
  labels:
    {{- mergeOverwrite (include "lockservice.zookeeperLabels" . | fromYaml) .Values.serviceMonitor.labels | toYaml | nindent 4 }}
spec:
  selector:
    matchLabels: {{ include "lockservice.zookeeperSelectorLabels" . }}
  endpoints:
    - { port: metrics }
{{- end }}
{{- end }}
{{- if .Values.prometheusRule.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "lockservice.fullname" . }}
  labels:
    {{- mergeOverwrite (include "lockservice.labels" . | fromYaml) .Values.prometheusRule.labels | toYaml | nindent 4 }}
spec:
  {{- $rules := .Files.Get "alerts.yaml" }}
  {{- $scope := printf `{namespace="%s", ` .Release.Namespace }}
  {{- $zookeeper := include "lockservice.zookeeperFullname" . }}
  {{- $rules = $rules | replace `{job="lockservice-zookeeper` (print $scope `job="` $zookeeper) }}
  {{- $rules = $rules | replace `{job="lockservice` (print $scope `job="` (include "lockservice.fullname" .)) }}
  {{- $volumes := print $scope `persistentvolumeclaim=~"data-` $zookeeper }}
  {{- $rules = $rules | replace `{persistentvolumeclaim=~"data-lockservice-zookeeper` $volumes }}
  {{- range $name, $value := .Values.prometheusRule.thresholds }}
  {{- $threshold := printf `> \S+ # %s\b` $name }}
  {{- $rules = regexReplaceAllLiteral $threshold $rules (printf "> %v # %s" $value $name) }}
  {{- end }}
  {{- $rules | replace "docs/operations/troubleshooting.md" .Values.prometheusRule.runbookUrl | nindent 2 }}
{{- end }}
