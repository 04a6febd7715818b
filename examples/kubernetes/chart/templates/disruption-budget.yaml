{{- $name := include "sinkron.name" . -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  {{- include "sinkron.metadata" (dict "root" .) }}
spec:
  # Draining machines stops one member at a time. A rollout ignores this budget.
  maxUnavailable: 1
  selector:
    matchLabels: {app: {{ $name }}}
