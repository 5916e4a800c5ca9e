# The service of samples/spring-boot as a StatefulSet. README.md explains it.
apiVersion: v1
kind: ConfigMap
metadata:
  name: kv
data:
  application.properties: |
    kvorum.id=${POD_NAME}
    kvorum.address=${POD_NAME}.${DOMAIN}:7101
    kvorum.bind=0.0.0.0:7101
    kvorum.seeds=kv-0.${DOMAIN}:7101,kv-1.${DOMAIN}:7101,kv-2.${DOMAIN}:7101
    kvorum.replicas=3
    kvorum.data-dir=/data/kv
    kvorum.sync-mode=nowal
    kvorum.memory-budget=512MB
    kvorum.tls.cert=/tls/tls.crt
    kvorum.tls.key=/tls/tls.key
    kvorum.tls.ca=/tls/ca.crt
    kvorum.tls.allow-join=*.${DOMAIN}
    management.endpoint.health.probes.enabled=true
    management.endpoints.web.exposure.include=health,prometheus
    spring.mvc.formcontent.filter.enabled=false
    notes.report-every=10s
  # The name is in the ConfigMap kv-cluster, and the bucket in the Secret kv-bucket.
  deployment.properties: |
    kvorum.cluster=${CLUSTER}
    kvorum.zone=${ZONE}
    kvorum.backup.folder=${BUCKET_FOLDER}
    kvorum.backup.prune.keep=3
    kvorum.backup.prune.older-than=30d
    kvorum.backup.s3.endpoint=${BUCKET_ENDPOINT}
    kvorum.backup.s3.region=${BUCKET_REGION}
    kvorum.backup.s3.access-key=${BUCKET_ACCESS_KEY}
    kvorum.backup.s3.secret-key=${BUCKET_SECRET_KEY}
  # A pod comes back at a new IP address, and the JVM would remember the old one for 30 s.
  dns.properties: |
    networkaddress.cache.ttl=1
    networkaddress.cache.negative.ttl=1
  # kubectl exec kv-0 -- sh /config/kv status
  kv: |
    exec java --sun-misc-unsafe-memory-access=allow -Xmx128m -jar /app/kv.jar "$@" --at "$POD_NAME.$DOMAIN:7101" \
      --tls-cert /tls/tls.crt --tls-key /tls/tls.key --tls-ca /tls/ca.crt
  # kubectl exec kv-0 -- sh /config/kv-bucket backups list s3://BUCKET/PREFIX
  kv-bucket: |
    printf %s "$BUCKET_SECRET_KEY" | java --sun-misc-unsafe-memory-access=allow -Xmx256m -jar /app/kv.jar "$@" \
      --s3-endpoint "$BUCKET_ENDPOINT" --s3-region "$BUCKET_REGION" \
      --s3-access-key "$BUCKET_ACCESS_KEY" --s3-secret-key-file /dev/stdin
---
# Gives each pod its name. A pod must be found before it can become ready.
apiVersion: v1
kind: Service
metadata:
  name: kv
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: kv}
  ports:
    - {name: kvorum, port: 7101}
---
# For the callers of the service: only the pods that are ready.
apiVersion: v1
kind: Service
metadata:
  name: notes
spec:
  selector: {app: kv}
  ports:
    - {name: http, port: 80, targetPort: http}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: kv
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: kv}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: kv
spec:
  serviceName: kv
  replicas: 3 # change it with scale.sh first
  podManagementPolicy: Parallel # no pod becomes ready alone
  updateStrategy: {type: OnDelete} # update.sh replaces the pods
  minReadySeconds: 35 # update.sh waits so long: DNS may tell a pod's old address for 30 s
  selector:
    matchLabels: {app: kv}
  template:
    metadata:
      labels: {app: kv}
    spec:
      terminationGracePeriodSeconds: 60
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: {app: kv}
      affinity:
        podAntiAffinity: # two replicas on one machine would be lost together
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app: kv}
      containers:
        - name: notes
          image: notes:1
          command:
            - java
            - -XX:MaxRAMPercentage=35
            - -Djava.security.properties=/config/dns.properties
            - -XX:AOTCache=/app/notes.aot
            - -Xlog:aot*=off # a cache that does not fit only slows the start
            - -XX:FreqInlineSize=50 # these two halve the compiler's work after a start
            - -XX:InlineSmallCode=1000
            - -jar
            - /app/notes/notes-1.jar
            - --spring.config.location=file:/config/application.properties,file:/config/deployment.properties
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          lifecycle:
            preStop: # the Service needs a moment to send no more requests
              sleep: {seconds: 5}
          envFrom:
            - secretRef: {name: kv-bucket}
          env:
            - name: MALLOC_ARENA_MAX # with more, glibc keeps memory that the cache has freed
              value: "1"
            - name: CLUSTER
              valueFrom: {configMapKeyRef: {name: kv-cluster, key: name}}
            - name: ZONE
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: DOMAIN
              value: kv.$(NAMESPACE).svc.cluster.local
            - name: SPRING_SECURITY_USER_PASSWORD
              valueFrom: {secretKeyRef: {name: notes-login, key: password}}
          ports:
            - {name: kvorum, containerPort: 7101}
            - {name: http, containerPort: 8080}
          resources:
            requests: {cpu: "1", memory: 2Gi}
            # 717 MiB of heap, 1.25 budgets and 256 MiB for the JVM; the rest is page cache.
            limits: {memory: 2Gi}
          # The start waits up to 5 minutes for the pod's name, and as long for the cluster.
          startupProbe:
            httpGet: {path: /actuator/health/liveness, port: http}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 132
          livenessProbe:
            httpGet: {path: /actuator/health/liveness, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {path: /actuator/health/readiness, port: http}
            periodSeconds: 2
            timeoutSeconds: 2
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: config, mountPath: /config, readOnly: true}
            - {name: tls, mountPath: /tls, readOnly: true}
      volumes:
        - name: config
          configMap: {name: kv}
        - name: tls
          secret: {secretName: kv-tls}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
