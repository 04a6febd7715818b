{{- if not .Values.skipCheck -}}
{{- $name := include "sinkron.name" . -}}
{{- $variables := dict "NAME" $name "MEMBERS" .Values.members "IS_INSTALLED" (include "sinkron.isInstalled" .) -}}
{{- $pod := dict "root" . "script" "files/check.sh" "variables" $variables "isHook" true -}}
{{- $hook := dict "helm.sh/hook" "pre-upgrade,pre-rollback" -}}
{{- $_ := set $hook "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" -}}
{{- $_ = set $hook "helm.sh/hook-output-log-policy" "hook-failed" -}}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-check
  {{- include "sinkron.metadata" (dict "root" . "annotations" (list $hook)) }}
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 240
  ttlSecondsAfterFinished: 3600
  template:
    {{- include "sinkron.scriptPod" $pod | nindent 4 }}
{{- end }}
