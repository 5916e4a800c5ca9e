# Restores the bucket into an empty volume. recovery.sh fills in the words between @ signs.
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
      hostname: "@POD@" # kv restore looks the address up; these two put it into /etc/hosts
      subdomain: kv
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
            - >-
              sh /config/kv-bucket restore --cluster "$CLUSTER" ${TIME:+--time "$TIME"}
              --id "$POD" --address "$POD.$DOMAIN:7101" "$BUCKET_FOLDER" /data/kv
          envFrom:
            - secretRef: {name: kv-bucket}
          env:
            - {name: MALLOC_ARENA_MAX, value: "1"}
            - {name: POD, value: "@POD@"}
            - {name: CLUSTER, value: "@CLUSTER@"}
            - {name: TIME, value: "@TIME@"}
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
            - {name: config, mountPath: /config, readOnly: true}
      volumes:
        - name: data
          persistentVolumeClaim: {claimName: "data-@POD@"}
        - name: config
          configMap: {name: kv}
