{{- if .Values.maintenance -}}
apiVersion: v1
kind: Pod
metadata:
  name: maintenance
  {{- include "sinkron.jobPodMetadata" (dict "root" .) }}
spec:
  terminationGracePeriodSeconds: 1
  {{- include "sinkron.pod" . | nindent 2 }}
  {{- with include "sinkron.serviceAccount" . }}
  serviceAccountName: {{ quote . }}
  {{- end }}
  {{- /* javaOptions may name files that these containers and the extra volumes provide. */}}
  {{- with .Values.extraInitContainers }}
  initContainers:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  containers:
    - name: sinkron
      {{- include "sinkron.container" . | nindent 6 }}
      command: [sleep, infinity]
      env:
        - name: SINKRON_ID
          value: MEMBER
        {{- include "sinkron.clusterVariables" . | nindent 8 }}
        {{- include "sinkron.items" (list .Values.extraEnv 8) }}
        # A restore and a recovery need as much heap as a member.
        - name: SINKRON_JAVA_OPTS
          value: {{ print "-XX:MaxRAMPercentage=70 " .Values.javaOptions | trim | quote }}
      {{- with .Values.extraEnvFrom }}
      envFrom:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      resources:
        {{- include "sinkron.resources" . | nindent 8 }}
      volumeMounts:
        - {name: data, mountPath: /var/lib/sinkron}
        - {name: tmp, mountPath: /tmp}
        {{- include "sinkron.items" (list .Values.extraVolumeMounts 8) }}
  volumes:
    - name: data
      persistentVolumeClaim: {claimName: data-MEMBER}
    - name: tmp
      emptyDir: {}
    {{- include "sinkron.items" (list .Values.extraVolumes 4) }}
{{- end }}
