# Makes the volume of a pod the first of a new cluster. Without a name for that cluster, it only
# prints where the log ends. recovery.sh fills in the words between @ signs.
apiVersion: batch/v1
kind: Job
metadata:
  name: kv-recovery # one name for both Jobs, so that only one runs
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 21600
  template:
    spec:
      restartPolicy: Never
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: kv
          image: "@IMAGE@"
          command:
            - sh
            - -c
            - |
              recover() {
                java --sun-misc-unsafe-memory-access=allow -Xmx256m -jar /app/kv.jar recover /data/kv --members "$POD=$POD.$DOMAIN:7101" "$@"
              }
              if [ -n "$CLUSTER" ]; then
                recover --cluster "$CLUSTER" --yes
              else
                echo no | recover
                [ $? = 1 ] # not done
              fi
          env:
            - {name: MALLOC_ARENA_MAX, value: "1"}
            - {name: POD, value: "@POD@"}
            - {name: CLUSTER, value: "@CLUSTER@"}
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: DOMAIN
              value: kv.$(NAMESPACE).svc.cluster.local
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          resources:
            requests: {cpu: "1", memory: 2Gi}
            limits: {memory: 2Gi}
          volumeMounts:
            - {name: data, mountPath: /data}
      volumes:
        - name: data
          persistentVolumeClaim: {claimName: "data-@POD@"}
