{{- if .Values.backup.claim -}}
{{- $name := include "sinkron.name" . -}}
{{- $variables := dict "PREFIX" (print "/var/lib/sinkron/" $name) "KEEP" (int .Values.backup.keep) -}}
{{- $pod := dict "root" . "script" "files/backup.sh" "variables" $variables "claim" .Values.backup.claim -}}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name }}-backup
  {{- include "sinkron.metadata" (dict "root" .) }}
spec:
  schedule: {{ quote .Values.backup.schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    {{- with include "sinkron.metadata" (dict "root" .) | printf "%s\n" | fromYaml }}
    metadata: {{ toJson . }}
    {{- end }}
    spec:
      backoffLimit: 3
      # A Job that can't start would otherwise block all later ones.
      activeDeadlineSeconds: 3600
      template:
        {{- include "sinkron.scriptPod" $pod | nindent 8 }}
{{- end }}
