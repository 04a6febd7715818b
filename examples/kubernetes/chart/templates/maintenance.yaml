{{- if .Values.maintenance -}}
apiVersion: v1
kind: Pod
metadata:
  name: maintenance
spec:
  terminationGracePeriodSeconds: 1
  {{- include "sinkron.pod" . | nindent 2 }}
  containers:
    - name: sinkron
      {{- include "sinkron.container" . | nindent 6 }}
      command: [sleep, infinity]
      env:
        - name: SINKRON_ID
          value: MEMBER
        {{- include "sinkron.clusterVariables" . | nindent 8 }}
        # A restore and a recovery need as much heap as a member.
        - name: SINKRON_JAVA_OPTS
          value: {{ print "-XX:MaxRAMPercentage=70 " .Values.javaOptions | trim | quote }}
      resources:
        {{- toYaml .Values.resources | nindent 8 }}
      volumeMounts:
        - {name: data, mountPath: /var/lib/sinkron}
        - {name: tmp, mountPath: /tmp}
  volumes:
    - name: data
      persistentVolumeClaim: {claimName: data-MEMBER}
    - name: tmp
      emptyDir: {}
{{- end }}
