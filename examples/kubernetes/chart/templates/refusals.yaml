{{/* Refuses what the schema can't express with a clear message. Renders nothing. */}}
{{- range $option, $_ := .Values.options }}
  {{- if regexMatch "^(id|peers|servers|join|cluster|bind|http|http-names|data-dir|redis|url|java-opts|token-file|tls-.*)$" $option }}
    {{- fail (printf "options.%s is not allowed, because the chart decides that option; see values.yaml" $option) }}
  {{- end }}
{{- end }}

{{- if and .Values.networkPolicy.namespaces (not .Values.networkPolicy.enabled) }}
  {{- fail "networkPolicy.namespaces restricts nothing unless networkPolicy.enabled is true" }}
{{- end }}

{{- if and .Values.prometheus.enabled .Values.tokens.secret (not .Values.prometheus.token.secret) }}
  {{- fail "prometheus.token.secret is required with tokens.secret; name a Secret that holds a token with the role monitor" }}
{{- end }}

{{- $next := printf "data-%s-%d" (include "sinkron.name" .) (int .Values.members) }}
{{- if and .Release.IsInstall (lookup "v1" "PersistentVolumeClaim" .Release.Namespace $next) }}
  {{- fail (printf "members is %d, but the claim %s belongs to a larger cluster. Install with the earlier number of members, or delete that claim if its member was removed" (int .Values.members) $next) }}
{{- end }}
