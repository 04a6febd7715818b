{{/*
"helm upgrade --reuse-values" takes the defaults from the installed chart, not from this one. A value that the first
chart lacked must therefore work when it is absent, and its default belongs in the templates.
*/}}

{{/* The prefix of all names. A release's name may be too long for a CronJob, or invalid for a Service. */}}
{{- define "sinkron.name" -}}
{{- $suffix := .Values.nameOverride | default "sinkron" -}}
{{- $name := contains $suffix .Release.Name | ternary .Release.Name (print .Release.Name "-" $suffix) -}}
{{- $name = .Values.fullnameOverride | default $name -}}
{{- if regexMatch "^[a-z][a-z0-9-]{0,44}$" $name -}}
{{ $name }}
{{- else -}}
{{ trunc 36 $suffix }}-{{ sha256sum .Release.Name | trunc 8 }}
{{- end -}}
{{- end }}

{{- define "sinkron.scheme" -}}
{{ if .Values.tls.secret }}https{{ else }}http{{ end }}
{{- end }}

{{/* Not empty if the members exist. Tools that only render the chart, such as Argo CD, always get an empty result. */}}
{{- define "sinkron.isInstalled" -}}
{{ if lookup "v1" "Service" .Release.Namespace (print (include "sinkron.name" .) "-http") }}true{{ end }}
{{- end }}

{{/* Merges a list of maps into JSON. Later maps win, and a null counts as absent. */}}
{{- define "sinkron.merge" -}}
{{- $merged := dict -}}
{{- range . -}}
  {{- range $key, $value := . -}}
    {{- if not (kindIs "invalid" $value) }}{{ $_ := set $merged $key $value }}{{ end -}}
  {{- end -}}
{{- end -}}
{{ toJson $merged }}
{{- end }}

{{/*
The labels and annotations of an object or a pod, indented for the top level. Takes the root context, and optional lists
of maps named labels and annotations, which are added to the common ones. Add a line break before you parse the result,
or the last annotation loses its own.
*/}}
{{- define "sinkron.metadata" -}}
{{- $common := dict "labels" .root.Values.commonLabels "annotations" .root.Values.commonAnnotations -}}
{{- range $field := list "labels" "annotations" -}}
  {{- with prepend (get $ $field | default list) (get $common $field) | include "sinkron.merge" | fromJson -}}
    {{- dict $field . | toYaml | nindent 2 -}}
  {{- end -}}
{{- end -}}
{{- end }}

{{/* The metadata of a pod that is not a member. Takes the root context, and the chart's own labels. */}}
{{- define "sinkron.jobPodMetadata" -}}
{{- $values := .root.Values -}}
{{- $labels := list $values.podLabels $values.jobPodLabels .labels -}}
{{- include "sinkron.metadata" (dict "root" .root "labels" $labels "annotations" (list $values.jobPodAnnotations)) -}}
{{- end }}

{{/* The name of the pods' ServiceAccount, or nothing for the namespace's default. */}}
{{- define "sinkron.serviceAccount" -}}
{{- with .Values.serviceAccount -}}
{{ .name | default (empty .create | ternary "" (include "sinkron.name" $)) }}
{{- end -}}
{{- end }}

{{/* The number of bytes in a quantity such as 512Mi. */}}
{{- define "sinkron.bytes" -}}
{{- $units := dict "m" 0.001 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 -}}
{{- $units = dict "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 | merge $units -}}
{{- $unit := toString . | regexFind "[A-Za-z]*$" -}}
{{ toString . | trimSuffix $unit | mulf (get $units $unit | default 1) | int64 }}
{{- end }}

{{/*
The members' resources. Values that were written for the chart of 0.9.0 may set only a limit, of 512Mi or more, so the
default request is lowered to such a limit. Any other request above its limit is a mistake, which Kubernetes refuses.
*/}}
{{- define "sinkron.resources" -}}
{{- $resources := .Values.resources | default dict | deepCopy -}}
{{- $request := ($resources.requests).memory -}}
{{- $limit := ($resources.limits).memory -}}
{{- if and $limit (eq (toString $request) "768Mi") -}}
  {{- $mebibytes := div (include "sinkron.bytes" $limit) 1048576 -}}
  {{- if and (ge $mebibytes 512) (lt $mebibytes 768) -}}
    {{- $_ := set $resources.requests "memory" $limit -}}
  {{- end -}}
{{- end -}}
{{ toYaml $resources }}
{{- end }}

{{/* The members' CPU limit, kept between 100m and 500m, or nothing if they have none. Takes the values. */}}
{{- define "sinkron.defaultJobCpuLimit" -}}
{{- with ((.resources).limits).cpu -}}
{{ toString . | trimSuffix "m" | mulf (toString . | hasSuffix "m" | ternary 1 1000) | int | min 500 | max 100 }}m
{{- end -}}
{{- end }}

{{/* Continues a list with the items of a value. Takes the value and the indentation. */}}
{{- define "sinkron.items" -}}
{{- with first . }}{{ toYaml . | nindent (last $) }}{{ end -}}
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
  {{- if not .Values.openShift }}
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  {{- end }}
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

{{/*
A pod that runs a script against the HTTP API. Takes the root context, script and variables, and optionally a claim and
isHook. A hook runs before the release's other objects are created, so it must not wait for any of them.
*/}}
{{- define "sinkron.scriptPod" -}}
{{- $values := .root.Values -}}
metadata:
  {{- include "sinkron.jobPodMetadata" (dict "root" .root "labels" (dict "sinkron-access" "true")) }}
spec:
  restartPolicy: Never
  {{- if not (and .isHook ($values.serviceAccount).create) }}
  {{- with include "sinkron.serviceAccount" .root }}
  serviceAccountName: {{ quote . }}
  {{- end }}
  {{- end }}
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
        limits:
          memory: 256Mi
          {{- with $values.jobCpuLimit | default (include "sinkron.defaultJobCpuLimit" $values) }}
          # A quota on CPU limits admits only pods that have one.
          cpu: {{ quote . }}
          {{- end }}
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
              {{- if $.isHook }}
              optional: true
              {{- end }}
              items: [{key: {{ quote $key }}, path: {{ quote $key }}}]
          {{- end }}
          {{- end }}
      {{- else }}
      emptyDir: {}
      {{- end }}
{{- end }}
