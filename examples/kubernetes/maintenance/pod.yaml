# A pod that has the volume and the variables of a stopped member, for the commands that change a data directory:
#   sed s/MEMBER/sinkron-0/ examples/kubernetes/maintenance/pod.yaml | kubectl apply -f -
# Keep the image and SINKRON_PEERS as in your StatefulSet.
# render.sh generates this file from the chart. docs/kubernetes.md explains it.
apiVersion: v1
kind: Pod
metadata:
  name: maintenance
spec:
  terminationGracePeriodSeconds: 1
  # Kubernetes would add variables such as SINKRON_HTTP_PORT, which look like options.
  enableServiceLinks: false
  securityContext:
    runAsNonRoot: true
    runAsUser: 10001
    runAsGroup: 10001
    fsGroup: 10001
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: {type: RuntimeDefault}
  containers:
    - name: sinkron
      image: sinkron:3.0.0
      imagePullPolicy: IfNotPresent
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
      command: [sleep, infinity]
      env:
        - name: SINKRON_ID
          value: MEMBER
        - name: NAMESPACE
          valueFrom:
            fieldRef: {fieldPath: metadata.namespace}
        # The members' own Services. Clients learn these addresses, so they must be valid in every namespace.
        - name: SINKRON_PEERS
          value: sinkron-0=sinkron-0.$(NAMESPACE).svc:7401,sinkron-1=sinkron-1.$(NAMESPACE).svc:7401,sinkron-2=sinkron-2.$(NAMESPACE).svc:7401
        # A restore and a recovery need as much heap as a member.
        - name: SINKRON_JAVA_OPTS
          value: "-XX:MaxRAMPercentage=70"
      resources:
        limits:
          memory: 768Mi
        requests:
          cpu: 250m
          memory: 768Mi
      volumeMounts:
        - {name: data, mountPath: /var/lib/sinkron}
        - {name: tmp, mountPath: /tmp}
  volumes:
    - name: data
      persistentVolumeClaim: {claimName: data-MEMBER}
    - name: tmp
      emptyDir: {}
