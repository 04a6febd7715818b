{{- if (.Values.serviceAccount).create -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "sinkron.serviceAccount" . | quote }}
  {{- include "sinkron.metadata" (dict "root" . "annotations" (list .Values.serviceAccount.annotations)) }}
{{- end }}
