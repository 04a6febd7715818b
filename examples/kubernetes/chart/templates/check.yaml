{{- $name := include "sinkron.name" . -}}
{{- $variables := dict "NAME" $name "MEMBERS" .Values.members "IS_UPGRADE" .Release.IsUpgrade -}}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-check
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 240
  ttlSecondsAfterFinished: 3600
  template:
    {{- include "sinkron.scriptPod" (dict "root" . "script" "files/check.sh" "variables" $variables) | nindent 4 }}
