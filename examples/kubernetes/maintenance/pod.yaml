# A pod that has the volume and the variables of a stopped member, for the commands that change a data directory:
#   sed s/MEMBER/sinkron-0/ examples/kubernetes/maintenance/pod.yaml | kubectl apply -f -
# docs/kubernetes.md has the recipes. Keep the image and SINKRON_PEERS as in your StatefulSet.
apiVersion: v1
kind: Pod
metadata:
  name: maintenance
spec:
  enableServiceLinks: false
  terminationGracePeriodSeconds: 1
  securityContext:
    runAsNonRoot: true
    runAsUser: 10001
    runAsGroup: 10001
    fsGroup: 10001
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: {type: RuntimeDefault}
  containers:
    - name: sinkron
      image: sinkron:0.9.0
      imagePullPolicy: IfNotPresent
      command: [sleep, infinity]
      env:
        - name: SINKRON_ID
          value: MEMBER
        - name: SINKRON_PEERS
          value: sinkron-0=sinkron-0.sinkron:7401,sinkron-1=sinkron-1.sinkron:7401,sinkron-2=sinkron-2.sinkron:7401
        # A restore and a recovery need as much heap as a member.
        - name: SINKRON_JAVA_OPTS
          value: -XX:MaxRAMPercentage=70
      resources:
        requests: {cpu: 250m, memory: 512Mi}
        limits: {memory: 512Mi}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
      volumeMounts:
        - {name: data, mountPath: /var/lib/sinkron}
        - {name: tmp, mountPath: /tmp}
  volumes:
    - name: data
      persistentVolumeClaim: {claimName: data-MEMBER}
    - name: tmp
      emptyDir: {}
