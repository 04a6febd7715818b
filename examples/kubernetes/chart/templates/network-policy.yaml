{{- if .Values.networkPolicy.enabled -}}
{{- $name := include "sinkron.name" . -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  {{- include "sinkron.metadata" (dict "root" .) }}
spec:
  podSelector:
    matchLabels: {app: {{ $name }}}
  policyTypes: [Ingress]
  ingress:
    # The members, and the pods of this namespace that you label: applications, and Prometheus.
    - from:
        - podSelector:
            matchLabels: {app: {{ $name }}}
        - podSelector:
            matchLabels: {sinkron-access: "true"}
        {{- range .Values.networkPolicy.namespaces }}
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: {{ quote . }}}
        {{- end }}
      ports:
        - {port: 7401}
        - {port: 8081}
{{- end }}
