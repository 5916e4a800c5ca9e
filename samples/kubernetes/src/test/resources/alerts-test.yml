# For "promtool test rules".
rule_files: [../../../alerts.yml]
tests:
  - name: orders fails in every way after 20 minutes, and billing stays healthy
    interval: 1m
    input_series:
      - {series: 'kvorum_live{group="orders"}', values: 1+0x20 0+0x20}
      - {series: 'kvorum_live{group="billing"}', values: 1+0x41}
      - {series: 'kvorum_ready{group="orders"}', values: 1+0x20 0+0x20}
      - {series: 'kvorum_ready{group="billing"}', values: 1+0x41}
      - {series: 'kvorum_cluster_nodes_silent{group="orders"}', values: 0+0x20 1+0x20}
      - {series: 'kvorum_cluster_nodes_silent{group="billing"}', values: 0+0x41}
      - {series: 'kvorum_disk_reserve_bytes{group="orders"}', values: 100+0x20 100+0x20}
      - {series: 'kvorum_disk_reserve_bytes{group="billing"}', values: 100+0x41}
      - {series: 'kvorum_disk_free_bytes{group="orders"}', values: 500+0x20 300+0x20}
      - {series: 'kvorum_disk_free_bytes{group="billing"}', values: 500+0x41}
      - {series: 'kvorum_backup_age_seconds{group="orders"}', values: 1+0x20 400+0x20}
      - {series: 'kvorum_backup_age_seconds{group="billing"}', values: 1+0x41}
      - {series: 'kvorum_certificate_remaining_seconds{group="orders"}', values: 2000000+0x20 1000000+0x20}
      - {series: 'kvorum_certificate_remaining_seconds{group="billing"}', values: 2000000+0x41}
      - {series: 'kvorum_log_fsync_seconds_count{group="orders"}', values: 0+100x41}
      - {series: 'kvorum_log_fsync_seconds_count{group="billing"}', values: 0+100x41}
      - {series: 'kvorum_log_fsync_seconds_sum{group="orders"}', values: 0+1x20 50+30x20}
      - {series: 'kvorum_log_fsync_seconds_sum{group="billing"}', values: 0+1x41}
      - {series: 'kvorum_backup_failing{group="orders"}', values: 0+0x20 1+0x20}
      - {series: 'kvorum_backup_failing{group="billing"}', values: 0+0x41}
      - {series: 'kvorum_backup_full_interval_seconds{group="orders"}', values: 600+0x41}
      - {series: 'kvorum_backup_full_interval_seconds{group="billing"}', values: 86400+0x41}
      - {series: 'kvorum_backup_full_age_seconds{group="orders"}', values: 0+60x41}
      - {series: 'kvorum_backup_full_age_seconds{group="billing"}', values: 80000+60x41}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 20m, exp_samples: []}
      - expr: count by (alertname, group) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - {labels: '{alertname="KvorumReplicaStopped",group="orders"}', value: 1}
          - {labels: '{alertname="KvorumNotReady",group="orders"}', value: 1}
          - {labels: '{alertname="KvorumNodeMissing",group="orders"}', value: 1}
          - {labels: '{alertname="KvorumDiskLow",group="orders"}', value: 1}
          - {labels: '{alertname="KvorumDiskSlow",group="orders"}', value: 1}
          - {labels: '{alertname="KvorumNoRecentBackup",group="orders"}', value: 1}
          - {labels: '{alertname="KvorumBackupsFail",group="orders"}', value: 1}
          - {labels: '{alertname="KvorumNoRecentFullBackup",group="orders"}', value: 1}
          - {labels: '{alertname="KvorumCertificateEnds",group="orders"}', value: 1}
  - name: an alert outlasts changes of the keeper and the leader, and spares a namesake
    interval: 1m
    input_series:
      - {series: 'kvorum_backup_age_seconds{job="bad",group="kv",replica="a"}', values: 1+0x30}
      - {series: 'kvorum_backup_failing{job="bad",group="kv",replica="a"}', values: 1+0x19 0+0x10}
      - {series: 'kvorum_backup_failing{job="bad",group="kv",replica="b"}', values: 0+0x22 1+0x7}
      - {series: 'kvorum_backup_full_age_seconds{job="bad",group="kv",replica="a"}', values: 500+60x22 NaN+0x7}
      - {series: 'kvorum_backup_full_age_seconds{job="bad",group="kv",replica="b"}', values: NaN+0x24 2000+60x5}
      - {series: 'kvorum_backup_full_interval_seconds{job="bad",group="kv",replica="a"}', values: 60+0x30}
      - {series: 'kvorum_cluster_nodes_silent{job="bad",group="kv",replica="a"}', values: 1+0x24 NaN+0x5}
      - {series: 'kvorum_cluster_nodes_silent{job="bad",group="kv",replica="b"}', values: NaN+0x24 1+0x5}
      - {series: 'kvorum_backup_failing{job="brief",group="kv",replica="a"}', values: 0+0x20 1+0x2 0+0x6}
      - {series: 'kvorum_backup_full_age_seconds{job="brief",group="kv",replica="a"}', values: 5000+60x30}
      - {series: 'kvorum_backup_full_interval_seconds{job="brief",group="kv",replica="a"}', values: 86400+0x30}
      - {series: 'kvorum_cluster_nodes_silent{job="brief",group="kv",replica="a"}', values: 0+0x30}
      - {series: 'kvorum_log_fsync_seconds_count{job="idle",group="kv"}', values: 9+0x30}
      - {series: 'kvorum_log_fsync_seconds_sum{job="idle",group="kv"}', values: 9+0x30}
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="KvorumBackupsFail",job="bad"}', value: 1}
          - {labels: '{alertname="KvorumNoRecentFullBackup",job="bad"}', value: 1}
          - {labels: '{alertname="KvorumNodeMissing",job="bad"}', value: 1}
  - name: one fresh node is enough, but not one of a namesake
    interval: 1m
    input_series:
      - {series: 'kvorum_backup_age_seconds{job="fresh",group="kv",replica="a"}', values: 1+0x30}
      - {series: 'kvorum_backup_age_seconds{job="fresh",group="kv",replica="b"}', values: NaN+0x30}
      - {series: 'kvorum_backup_age_seconds{job="fresh",group="kv/second",replica="a"}', values: NaN+0x30}
      - {series: 'kvorum_backup_age_seconds{job="old",group="kv",replica="a"}', values: 400+60x30}
      - {series: 'kvorum_backup_age_seconds{job="never",group="kv",replica="a"}', values: NaN+0x30}
      - {series: 'kvorum_backup_age_seconds{job="gone",group="kv",replica="a"}', values: 1+0x5}
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{job="old"}', value: 1}
          - {labels: '{job="never"}', value: 1}
          - {labels: '{job="gone"}', value: 1}
  - name: the tables and queues of shop fail after 20 minutes, and those of staging only briefly
    interval: 1m
    input_series:
      - {series: kvorum_backup_age_seconds, values: 1+0x41}
      - {series: 'kvorum_queue_dead_letters{namespace="shop",queue="mails",pod="a"}', values: 0+0x20 1+0x20}
      - {series: 'kvorum_queue_dead_letters{namespace="shop",queue="mails",pod="b"}', values: 0+0x20 1+0x20}
      - {series: 'kvorum_queue_dead_letters{namespace="staging",queue="mails"}', values: 0+0x41}
      - {series: 'kvorum_queue_age_seconds{namespace="shop",queue="mails"}', values: 0+0x20 60+60x20}
      - {series: 'kvorum_queue_age_seconds{namespace="staging",queue="mails"}', values: 0+0x30 60+60x10}
      - {series: 'kvorum_records_problems{namespace="shop",kind="no_workers"}', values: 0+0x20 1+0x14 NaN 1+0x4}
      - {series: 'kvorum_records_problems{namespace="staging",kind="no_workers"}', values: 0+0x35 1+0x5}
      - {series: 'kvorum_records_problems{namespace="shop",kind="closed"}', values: 0+0x20 1+0x14 NaN 1+0x4}
      - {series: 'kvorum_records_problems{namespace="staging",kind="closed"}', values: 0+0x35 1+0x5}
      - {series: 'kvorum_records_problems{namespace="shop",kind="stalled_index"}', values: 0+0x20 1+0x14 NaN 1+0x4}
      - {series: 'kvorum_records_problems{namespace="staging",kind="stalled_index"}', values: 0+0x35 1+0x5}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 20m, exp_samples: []}
      - expr: count by (alertname, namespace, queue) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - {labels: '{alertname="KvorumDeadLetters",namespace="shop",queue="mails"}', value: 1}
          - {labels: '{alertname="KvorumJobsOverdue",namespace="shop",queue="mails"}', value: 1}
          - {labels: '{alertname="KvorumQueueWithoutWorkers",namespace="shop"}', value: 1}
          - {labels: '{alertname="KvorumTableClosed",namespace="shop"}', value: 1}
          - {labels: '{alertname="KvorumIndexBuildStopped",namespace="shop"}', value: 1}
