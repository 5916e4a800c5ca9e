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
    promql_expr_test:
      - {expr: ALERTS, eval_time: 20m, exp_samples: []}
      - expr: count by (group) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples: [{labels: '{group="orders"}', value: 6}]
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
