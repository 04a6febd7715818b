{{- $name := include "sinkron.name" . -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {app: {{ $name }}}
spec:
  # Gives each pod a name, such as {{ $name }}-0.{{ $name }}, at which the others call its HTTP API.
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: {{ $name }}}
  ports:
    - {name: peers, port: 7401}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-client
  labels: {app: {{ $name }}}
spec:
  # For Java clients. Its address never changes, whereas DNS may return that of a deleted pod for a while.
  selector: {app: {{ $name }}}
  ports:
    - {name: peers, port: 7401}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-http
  labels: {app: {{ $name }}}
spec:
  # The HTTP API of the members that are ready.
  selector: {app: {{ $name }}}
  ports:
    - {name: http, port: 8081}
{{- range until (int .Values.members) }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-{{ . }}
  labels: {app: {{ $name }}}
spec:
  # One member's permanent address. Members must find each other before they can become ready.
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: {{ $name }}-{{ . }}}
  ports:
    - {name: peers, port: 7401}
    - {name: http, port: 8081}
{{- end }}
