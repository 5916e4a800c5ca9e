# Alert rules for Prometheus, on Kubernetes and elsewhere. Name this file under rule_files.
groups:
  - name: kvorum
    rules:
      - alert: KvorumReplicaStopped
        expr: kvorum_live == 0
        annotations: {summary: "The node has stopped for good. The service's log file says why."}
      - alert: KvorumNotReady
        expr: kvorum_ready == 0
        for: 1m
        annotations: {summary: "The node has no leader, is behind, or has a slow, full or damaged disk."}
      - alert: KvorumNodeMissing
        expr: kvorum_cluster_nodes_silent > 0
        for: 10m
        annotations: {summary: "A node is away. The next failure may stop the cluster."}
      - alert: KvorumDiskLow
        expr: kvorum_disk_free_bytes < 4 * kvorum_disk_reserve_bytes
        annotations: {summary: "Writes will soon be refused. Enlarge the disk."}
      - alert: KvorumNoRecentBackup
        # One alert for each cluster, up to an hour after its last node has gone. A further group
        # is named CLUSTER/GROUP. Add any other label that tells your clusters apart to both lists.
        expr: |
          count by (namespace, job, group) (count_over_time(kvorum_backup_age_seconds{group!~".+/.+"}[1h]))
            unless on (namespace, job, group) kvorum_backup_age_seconds < 300
            or absent(kvorum_backup_age_seconds)
        for: 10m
        annotations: {summary: "No instance keeps backups, or its folder is behind."}
      - alert: KvorumCertificateEnds
        expr: kvorum_certificate_remaining_seconds < 14 * 86400
        annotations: {summary: "Renew the certificate. No restart is needed."}
