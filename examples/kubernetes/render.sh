#!/usr/bin/env bash
# Renders the plain manifests from the chart, and copies the alerts into it, because a chart can't read files outside
# its folder: render.sh [OUTPUT_FOLDER]
set -euo pipefail
here=$(dirname "${BASH_SOURCE[0]}")
out=${1:-$here}
mkdir -p "$out/maintenance" "$out/chart/files"

# Prints the header on the standard input, and then the manifest. Versions of Helm differ in their blank lines.
render() {
  cat
  echo '# render.sh generates this file from the chart. docs/kubernetes.md explains it.'
  helm template sinkron "$here/chart" --no-hooks "$@" | sed -e 1d -e '/^# Source: /d' -e '/^$/d'
}

{
  echo '# render.sh copies this file from examples/docker/monitoring.'
  cat "$here/../docker/monitoring/alerts.yml"
} >"$out/chart/files/alerts.yml"

render >"$out/sinkron.yaml" <<'END'
# Three members. Put your registry in front of the image, and run: kubectl apply -f examples/kubernetes/sinkron.yaml
END

render --set tls.secret=sinkron,tokens.secret=sinkron,networkPolicy.enabled=true >"$out/secure.yaml" <<'END'
# The three members of sinkron.yaml, with TLS, tokens and a NetworkPolicy. Apply it in place of that file:
#   kubectl create secret generic sinkron --from-file=member.crt --from-file=member.key --from-file=ca.crt --from-file=tokens
#   kubectl apply -f examples/kubernetes/secure.yaml
END

render --set maintenance=true --show-only templates/maintenance.yaml >"$out/maintenance/pod.yaml" <<'END'
# A pod that has the volume and the variables of a stopped member, for the commands that change a data directory:
#   sed s/MEMBER/sinkron-0/ examples/kubernetes/maintenance/pod.yaml | kubectl apply -f -
# Keep the image and SINKRON_PEERS as in your StatefulSet.
END
