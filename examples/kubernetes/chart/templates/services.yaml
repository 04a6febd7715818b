{{- $name := include "sinkron.name" . -}}
{{- $service := .Values.service | default dict -}}
{{- $internal := dict "root" . "labels" (list (dict "app" $name)) -}}
{{- $forClients := dict "root" . "labels" $internal.labels "annotations" (list $service.annotations) -}}
{{- /* Without appProtocol, a service mesh would take a port named http for plain text, even with TLS. */ -}}
{{- $scheme := include "sinkron.scheme" . -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  {{- include "sinkron.metadata" $internal }}
spec:
  # Gives each pod a name, such as {{ $name }}-0.{{ $name }}, at which the others call its HTTP API.
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: {{ $name }}}
  ports:
    - {name: peers, port: 7401, appProtocol: tcp}
    - {name: http, port: 8081, appProtocol: {{ $scheme }}}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-client
  {{- include "sinkron.metadata" $forClients }}
spec:
  {{- with $service.type }}
  type: {{ . }}
  {{- end }}
  # For Java clients. Its address never changes, whereas DNS may return that of a deleted pod for a while.
  selector: {app: {{ $name }}}
  ports:
    - {name: peers, port: 7401, appProtocol: tcp}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-http
  {{- include "sinkron.metadata" $forClients }}
spec:
  {{- with $service.type }}
  type: {{ . }}
  {{- end }}
  # The HTTP API of the members that are ready.
  selector: {app: {{ $name }}}
  ports:
    - {name: http, port: 8081, appProtocol: {{ $scheme }}}
{{- range until (int .Values.members) }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-{{ . }}
  {{- include "sinkron.metadata" $internal }}
spec:
  # One member's permanent address. Members must find each other before they can become ready.
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: {{ $name }}-{{ . }}}
  ports:
    - {name: peers, port: 7401, appProtocol: tcp}
    - {name: http, port: 8081, appProtocol: {{ $scheme }}}
{{- end }}
