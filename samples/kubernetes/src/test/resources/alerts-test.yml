# For "promtool test rules". Each value is healthy for 20 minutes, and then it is not.
rule_files: [../../../alerts.yml]
tests:
  - interval: 1m
    input_series:
      - {series: kvorum_live, values: 1+0x20 0+0x20}
      - {series: kvorum_ready, values: 1+0x20 0+0x20}
      - {series: kvorum_cluster_nodes_silent, values: 0+0x20 1+0x20}
      - {series: kvorum_disk_reserve_bytes, values: 100+0x41}
      - {series: kvorum_disk_free_bytes, values: 500+0x20 300+0x20}
      - {series: kvorum_backup_age_seconds, values: 1+0x20 400+60x20}
      - {series: kvorum_certificate_remaining_seconds, values: 2000000+0x20 1000000+0x20}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 20m, exp_samples: []}
      - expr: count(ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples: [{labels: "{}", value: 6}]
