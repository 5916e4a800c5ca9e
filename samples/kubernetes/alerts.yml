# Alert rules for Prometheus, on Kubernetes and elsewhere. Name this file under rule_files.
# Each alert keeps the labels of its cluster. Some rules sum up the nodes by namespace, job and
# group: add any other label that tells your clusters apart to those lists.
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
        # Only the leader reports it, so a change of the leader must not begin the wait anew.
        expr: max by (namespace, job, group) (kvorum_cluster_nodes_silent) > 0
        for: 10m
        annotations: {summary: "A node is away. The next failure may stop the cluster."}
      - alert: KvorumDiskLow
        expr: kvorum_disk_free_bytes < 4 * kvorum_disk_reserve_bytes
        annotations: {summary: "Writes will soon be refused. Enlarge the disk."}
      - alert: KvorumDiskSlow
        expr: rate(kvorum_log_fsync_seconds_sum[5m]) / rate(kvorum_log_fsync_seconds_count[5m]) > 0.1
        for: 5m
        annotations: {summary: "An fsync takes over 100 ms, and delays writes. Check the disk."}
      - alert: KvorumNoRecentBackup
        # One alert for each cluster, up to an hour after its last node has gone.
        # An additional group is named CLUSTER/GROUP.
        expr: |
          count by (namespace, job, group) (count_over_time(kvorum_backup_age_seconds{group!~".+/.+"}[1h]))
            unless on (namespace, job, group) kvorum_backup_age_seconds < 300
            or absent(kvorum_backup_age_seconds)
        for: 10m
        annotations: {summary: "No instance keeps backups, or its folder is behind."}
      - alert: KvorumBackupsFail
        # A keeper that fails hands over, so the window bridges the first attempt of the next one.
        expr: max by (namespace, job, group) (max_over_time(kvorum_backup_failing[5m])) == 1
        for: 15m
        annotations: {summary: "Commits, full backups or pruning fail. kv status says why."}
      - alert: KvorumNoRecentFullBackup
        expr: |
          max by (namespace, job, group) (max_over_time(kvorum_backup_full_age_seconds[5m]))
            > 2 * max by (namespace, job, group) (kvorum_backup_full_interval_seconds)
        for: 10m
        annotations: {summary: "Full backups fail or take too long, so a restore gets slower."}
      - alert: KvorumCertificateEnds
        expr: kvorum_certificate_remaining_seconds < 14 * 86400
        annotations: {summary: "Renew the certificate. No restart is needed."}
      # Tables and queues. Every instance reports the same values, and the windows bridge failed reads.
      - alert: KvorumDeadLetters
        expr: max by (namespace, job, queue) (max_over_time(kvorum_queue_dead_letters[3m])) > 0
        annotations: {summary: "Jobs have used up their attempts. Retry or discard them with kv queues."}
      - alert: KvorumJobsOverdue
        expr: max by (namespace, job, queue) (max_over_time(kvorum_queue_age_seconds[3m])) > 900
        annotations: {summary: "A job has been due for 15 minutes. Its workers are slow, failing or missing."}
      - alert: KvorumQueueWithoutWorkers
        expr: max by (namespace, job) (max_over_time(kvorum_records_problems{kind="no_workers"}[3m])) > 0
        for: 10m
        annotations: {summary: "Jobs are due, and no worker runs. kv status names the queue."}
      - alert: KvorumTableClosed
        expr: max by (namespace, job) (max_over_time(kvorum_records_problems{kind="closed"}[3m])) > 0
        for: 10m
        annotations: {summary: "An unfinished kv undo keeps a table or queue closed. kv status says how to continue."}
      - alert: KvorumIndexBuildStopped
        expr: max by (namespace, job) (max_over_time(kvorum_records_problems{kind="stalled_index"}[3m])) > 0
        for: 10m
        annotations: {summary: "An index build makes no progress. kv status names the index."}
