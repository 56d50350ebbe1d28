{{- define "lockservice.labels" -}}
{ app.kubernetes.io/name: lockservice, app.kubernetes.io/instance: {{ quote .Release.Name }} }
{{- end }}

{{- define "lockservice.zookeeperLabels" -}}
{ app.kubernetes.io/name: zookeeper, app.kubernetes.io/instance: {{ quote .Release.Name }} }
{{- end }}

{{- define "lockservice.scheme" -}}
{{ if .Values.secrets.tls }}https{{ else }}http{{ end }}
{{- end }}

{{/* The backend rules of deploy/haproxy.cfg, which explains them. Entries in .Values.ingress.annotations override these annotations. */}}
{{- define "lockservice.ingressAnnotations" -}}
{{- $api := printf "%s/v1/" (.Values.settings.PathBase | default "" | trimSuffix "/") -}}
haproxy.org/backend-config-snippet: |
  acl has_name path_reg ^{{ $api }}[^/]+/.
  acl is_unrouted path_beg {{ $api }}leases/
  http-request set-var(txn.resource) path,field({{ splitList "/" $api | len }},/,2) if has_name !is_unrouted
  balance hash var(txn.resource)
  hash-type consistent
  timeout server 11m
  http-request set-timeout server 8s if { req.hdr(prefer) -i heartbeat } || { req.fhdr(accept) text/event-stream }
  option abortonclose
  option srvtcpka
  srvtcpka-idle 5s
  srvtcpka-intvl 2s
  srvtcpka-cnt 3
  timeout connect 2s
  option redispatch 1
  option httpchk
  http-check send meth GET uri /readyz ver HTTP/1.1 hdr Host localhost
  timeout check 2s
  default-server check inter 500ms fall 2 rise 1
haproxy.org/server-ssl: {{ not (empty .Values.secrets.tls) | quote }}
{{- end }}

{{/* Settings derived from other values. Entries in .Values.settings override them. */}}
{{- define "lockservice.settings" -}}
{{- $name := .Release.Name -}}
Store: zookeeper
{{- if not .Values.settings.ZooKeeper }}
ZooKeeper: {{ range until 3 }}{{ if . }},{{ end }}{{ $name }}-zookeeper-{{ . }}.{{ $name }}-zookeeper:2181{{ end }}
ZooKeeperMegabytes: {{ .Values.zookeeper.heapMegabytes }}
{{- end }}
{{- if .Values.secrets.principals }}
KeyFile: /secrets/principals/principals.json
{{- else if .Values.settings.Anonymous }}
{{- $host := printf "%s.%s" $name .Release.Namespace }}
AllowedHosts: {{ $name }},{{ $host }},{{ $host }}.svc,{{ $host }}.svc.cluster.local{{ if .Values.ingress.enabled }},{{ .Values.ingress.host }}{{ end }}
{{- else if not (or .Values.settings.TokenAuthority .Values.settings.TokenKeyFile) }}
{{- fail "Configure authentication: set secrets.principals or settings.TokenAuthority, or set settings.Anonymous=true to give every client full access." }}
{{- end }}
{{- end }}
