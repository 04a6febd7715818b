{{/* The prefix of all names. A release's name may be too long for a CronJob, or invalid for a Service. */}}
{{- define "sinkron.name" -}}
{{- $name := contains "sinkron" .Release.Name | ternary .Release.Name (print .Release.Name "-sinkron") -}}
{{- if regexMatch "^[a-z][a-z0-9-]{0,44}$" $name -}}
{{ $name }}
{{- else -}}
sinkron-{{ sha256sum .Release.Name | trunc 8 }}
{{- end -}}
{{- end }}

{{- define "sinkron.scheme" -}}
{{ if .Values.tls.secret }}https{{ else }}http{{ end }}
{{- end }}

{{/* The fields that all containers of the chart share. */}}
{{- define "sinkron.container" -}}
image: {{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/* The fields that all pods of the chart share. */}}
{{- define "sinkron.pod" -}}
# Kubernetes would add variables such as SINKRON_HTTP_PORT, which look like options.
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- range $field, $value := pick .Values.scheduling "nodeSelector" "tolerations" "priorityClassName" }}
{{- if $value }}
{{ $field }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}

{{/* The variables that describe the cluster. */}}
{{- define "sinkron.clusterVariables" -}}
{{- $name := include "sinkron.name" . -}}
{{- $peers := list -}}
{{- range until (int .Values.members) -}}
{{- $peers = printf "%s-%d=%s-%d.$(NAMESPACE).svc:7401" $name . $name . | append $peers -}}
{{- end -}}
- name: NAMESPACE
  valueFrom:
    fieldRef: {fieldPath: metadata.namespace}
# The members' own Services. Clients learn these addresses, so they must be valid in every namespace.
- name: SINKRON_PEERS
  value: {{ join "," $peers }}
{{- if ne .Values.cluster "sinkron" }}
- name: SINKRON_CLUSTER
  value: {{ quote .Values.cluster }}
{{- end }}
{{- end }}

{{/* The variables that both a server and its callers need. */}}
{{- define "sinkron.accessVariables" -}}
{{- if .Values.tls.secret }}
- name: SINKRON_TLS_CA
  value: /etc/sinkron/{{ .Values.tls.authority }}
{{- end }}
{{- if .Values.tokens.secret }}
- name: SINKRON_TOKEN_FILE
  value: /etc/sinkron/{{ .Values.tokens.key }}
{{- end }}
{{- end }}

{{/* A pod that runs a script against the HTTP API. Takes the root context, script, variables and an optional claim. */}}
{{- define "sinkron.scriptPod" -}}
{{- $values := .root.Values -}}
metadata:
  labels: {sinkron-access: "true"}
spec:
  restartPolicy: Never
  {{- include "sinkron.pod" .root | nindent 2 }}
  containers:
    - name: sinkron
      {{- include "sinkron.container" .root | nindent 6 }}
      command:
        - bash
        - -c
        - |
          {{- .root.Files.Get .script | trim | nindent 10 }}
      env:
        - name: SINKRON_URL
          value: {{ include "sinkron.scheme" .root }}://{{ include "sinkron.name" .root }}-http:8081
        {{- range $name, $value := .variables }}
        - name: {{ $name }}
          value: {{ quote $value }}
        {{- end }}
        {{- include "sinkron.accessVariables" .root | trim | nindent 8 }}
      resources:
        requests: {cpu: 100m, memory: 256Mi}
        limits: {memory: 256Mi}
      terminationMessagePolicy: FallbackToLogsOnError
      volumeMounts:
        - {name: tmp, mountPath: /tmp}
        - {name: secret, mountPath: /etc/sinkron, readOnly: true}
        {{- if .claim }}
        - {name: data, mountPath: /var/lib/sinkron}
        {{- end }}
  volumes:
    - name: tmp
      emptyDir: {}
    {{- with .claim }}
    - name: data
      persistentVolumeClaim: {claimName: {{ quote . }}}
    {{- end }}
    # Without the members' private key.
    - name: secret
      {{- if or $values.tls.secret $values.tokens.secret }}
      projected:
        defaultMode: 288
        sources:
          {{- range $key, $secret := dict $values.tls.authority $values.tls.secret $values.tokens.key $values.tokens.secret }}
          {{- if $secret }}
          - secret:
              name: {{ quote $secret }}
              items: [{key: {{ quote $key }}, path: {{ quote $key }}}]
          {{- end }}
          {{- end }}
      {{- else }}
      emptyDir: {}
      {{- end }}
{{- end }}
