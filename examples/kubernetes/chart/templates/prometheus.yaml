{{- if .Values.prometheus.enabled -}}
{{- $name := include "sinkron.name" . -}}
{{- $installation := print .Release.Namespace "/" $name -}}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $name }}
  {{- include "sinkron.metadata" (dict "root" . "labels" (list .Values.prometheus.labels)) }}
spec:
  selector:
    matchLabels: {app: {{ $name }}}
  podMetricsEndpoints:
    - port: http
      interval: 15s
      scheme: {{ include "sinkron.scheme" . }}
      {{- if .Values.tls.secret }}
      tlsConfig:
        serverName: {{ $name }}-http
        ca:
          secret: {name: {{ quote .Values.tls.secret }}, key: {{ quote .Values.tls.authority }}}
      {{- end }}
      {{- if .Values.prometheus.token.secret }}
      authorization:
        credentials: {name: {{ quote .Values.prometheus.token.secret }}, key: {{ quote .Values.prometheus.token.key }}}
      {{- end }}
      relabelings:
        - {action: replace, targetLabel: job, replacement: sinkron}
        - {action: replace, targetLabel: installation, replacement: {{ $installation }}}
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
---
{{- /*
Each rule is limited to this installation, or the leader of one cluster would hide that another has none. The outbox's
metrics come from applications, so their rules stay as they are.
*/}}
{{- $alerts := .Files.Get "files/alerts.yml" | fromYaml }}
{{- range $alerts.groups }}
  {{- range .rules }}
    {{- if not (contains "sinkron_outbox_" .expr) }}
      {{- $selector := printf "${1}{installation=%q,${3}}" $installation }}
      {{- $_ := regexReplaceAll `\b(up|sinkron_\w+)\b(\{([^}]*)\})?` .expr $selector | replace ",}" "}" | set . "expr" }}
      {{- $_ = set .labels "installation" $installation }}
      {{- $_ = set .labels "namespace" $.Release.Namespace }}
    {{- end }}
  {{- end }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  {{- include "sinkron.metadata" (dict "root" . "labels" (list .Values.prometheus.labels)) }}
spec:
  {{- toYaml $alerts | nindent 2 }}
{{- end }}
