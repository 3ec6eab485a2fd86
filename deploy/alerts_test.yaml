# promtool test rules alerts_test.yaml
rule_files:
  - alerts.yaml
evaluation_interval: 1m

tests:
  - name: Only faults of pods have alerts
    interval: 1m
    input_series:
      - {series: 'sampan_pods_active{job="good"}', values: "1x20"}
      - {series: 'sampan_pods_checks_total{job="good"}', values: "0+12x20"}
      - {series: 'sampan_pods_success_ratio{job="good"}', values: "1x20"}
      - {series: 'sampan_pods_late{job="good"}', values: "9x20"}
      - {series: 'sampan_nodes_repair_failing{job="good"}', values: "0x20"}
      - {series: 'sampan_pods_active{job="bad"}', values: "1x20"}
      - {series: 'sampan_pods_checks_total{job="bad"}', values: "7x20"}
      - {series: 'sampan_pods_success_ratio{job="bad"}', values: "0.8x20"}
      - {series: 'sampan_pods_late{job="bad"}', values: "9x20"}
      - {series: 'sampan_nodes_repair_failing{job="bad"}', values: "1x20"}
    promql_expr_test:
      - expr: 'count by (alertname, job) (ALERTS{alertstate="firing"})'
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="SampanPodsLate",job="bad"}', value: 1}
          - {labels: '{alertname="SampanPodsUnchecked",job="bad"}', value: 1}
          - {labels: '{alertname="SampanNodeRepairFails",job="bad"}', value: 1}

  - name: The faults of an etcd are not those of Sampan
    interval: 1m
    input_series:
      - {series: 'etcd_server_has_leader{job="etcd",instance="a"}', values: "0x30"}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{job="etcd",instance="a"}', values: "90x30"}
      - {series: 'etcd_server_quota_backend_bytes{job="etcd",instance="a"}', values: "100x30"}
      - {series: 'etcd_network_active_peers{job="etcd",instance="a",Remote="c"}', values: "0x30"}
      - {series: 'etcd_server_proposals_committed_total{job="etcd",instance="a"}', values: "0+60000x30"}
      - {series: 'etcd_server_proposals_applied_total{job="etcd",instance="a"}', values: "0+60000x30"}
      - {series: 'etcd_server_proposals_applied_total{job="etcd",instance="b"}', values: "0x30"}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd",instance="a",le="0.064"}', values: "0+90x30"}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd",instance="a",le="0.128"}', values: "0+100x30"}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd",instance="a",le="+Inf"}', values: "0+100x30"}
      - {series: 'etcd_server_leader_changes_seen_total{job="etcd",instance="a"}', values: "0+1x30"}
      - {series: 'grpc_server_handled_total{job="etcd",instance="a",grpc_service="etcdserverpb.KV",grpc_code="OK"}', values: "0+90x30"}
      - {series: 'grpc_server_handled_total{job="etcd",instance="a",grpc_service="etcdserverpb.KV",grpc_code="Unavailable"}', values: "0+10x30"}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 30m, exp_samples: []}

  - name: A healthy cluster has no alerts
    interval: 1m
    input_series:
      - {series: 'up{job="sampan",instance="a"}', values: "1x30"}
      - {series: 'etcd_server_has_leader{job="sampan",instance="a"}', values: "1x30"}
      - {series: 'sampan_failed{job="sampan",instance="a"}', values: "0x30"}
      - {series: 'sampan_group_failed{job="sampan",instance="a"}', values: "0x30"}
      - {series: 'sampan_nospace{job="sampan",instance="a"}', values: "0x30"}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{job="sampan",instance="a"}', values: "70x30"}
      - {series: 'etcd_server_quota_backend_bytes{job="sampan",instance="a"}', values: "100x30"}
      - {series: 'etcd_network_active_peers{job="sampan",instance="a",Remote="b"}', values: "1x30"}
      - {series: 'etcd_server_proposals_committed_total{job="sampan",instance="a"}', values: "0+60000x30"}
      - {series: 'etcd_server_proposals_applied_total{job="sampan",instance="a"}', values: "0+60000x30"}
      - {series: 'etcd_server_proposals_applied_total{job="sampan",instance="b"}', values: "0 0+60000x29"}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="sampan",instance="a",le="0.032"}', values: "0+99x30"}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="sampan",instance="a",le="+Inf"}', values: "0+99x30"}
      - {series: 'etcd_server_leader_changes_seen_total{job="sampan",instance="a"}', values: "1x10 2x20"}
      - {series: 'grpc_server_handled_total{job="sampan",instance="a",grpc_service="etcdserverpb.KV",grpc_code="OK"}', values: "0+99x30"}
      - {series: 'grpc_server_handled_total{job="sampan",instance="a",grpc_service="etcdserverpb.KV",grpc_code="Unavailable"}', values: "0+1x30"}
      - {series: 'sampan_certificate_expiry_timestamp_seconds{job="sampan",instance="a",for="clients"}', values: "2000000x30"}
      - {series: 'sampan_disk_damages_total{job="sampan",instance="a"}', values: "0x30"}
      - {series: 'sampan_regions_unavailable{job="sampan",instance="a"}', values: "0x30"}
      - {series: 'sampan_placement_has_leader{job="sampan",instance="a"}', values: "1x30"}
      - {series: 'sampan_regions_warnings{job="sampan",instance="a"}', values: "0x30"}
      - {series: 'sampan_regions_requests_total{job="sampan",instance="a",kind="read"}', values: "0+100x30"}
      - {series: 'sampan_regions_request_failures_total{job="sampan",instance="a",kind="read",reason="unavailable"}', values: "0+1x30"}
      - {series: 'sampan_regions_disk_free_ratio{job="sampan",instance="a"}', values: "0.2x30"}
    promql_expr_test:
      - {expr: 'count(ALERTS)', eval_time: 30m, exp_samples: []}

  - name: Each fault has its alert
    interval: 1m
    input_series:
      - {series: 'up{job="sampan",instance="c"}', values: "0x30"}
      - {series: 'etcd_server_has_leader{job="sampan",instance="a"}', values: "0x30"}
      - {series: 'sampan_failed{job="sampan",instance="a"}', values: "1x30"}
      - {series: 'sampan_nospace{job="sampan",instance="a"}', values: "1x30"}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{job="sampan",instance="a"}', values: "90x30"}
      - {series: 'etcd_server_quota_backend_bytes{job="sampan",instance="a"}', values: "100x30"}
      - {series: 'etcd_network_active_peers{job="sampan",instance="a",Remote="c"}', values: "0x30"}
      - {series: 'etcd_server_proposals_committed_total{job="sampan",instance="a"}', values: "0+60000x30"}
      - {series: 'etcd_server_proposals_applied_total{job="sampan",instance="a"}', values: "0+60000x30"}
      - {series: 'etcd_server_proposals_applied_total{job="sampan",instance="b"}', values: "0x30"}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="sampan",instance="a",le="0.064"}', values: "0+90x30"}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="sampan",instance="a",le="0.128"}', values: "0+100x30"}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="sampan",instance="a",le="+Inf"}', values: "0+100x30"}
      - {series: 'etcd_server_leader_changes_seen_total{job="sampan",instance="a"}', values: "0+1x30"}
      - {series: 'grpc_server_handled_total{job="sampan",instance="a",grpc_service="etcdserverpb.KV",grpc_code="OK"}', values: "0+90x30"}
      - {series: 'grpc_server_handled_total{job="sampan",instance="a",grpc_service="etcdserverpb.KV",grpc_code="Unavailable"}', values: "0+10x30"}
      - {series: 'sampan_certificate_expiry_timestamp_seconds{job="sampan",instance="a",for="clients"}', values: "1000000x30"}
      - {series: 'sampan_disk_damages_total{job="sampan",instance="a"}', values: "1x30"}
      - {series: 'sampan_problems{job="sampan",instance="a",code="disk_stalled",severity="critical"}', values: "1x30"}
      - {series: 'sampan_problems{job="sampan",instance="a",code="versions",severity="note"}', values: "1x30"}
      - {series: 'sampan_regions_unavailable{job="sampan",instance="a"}', values: "1x30"}
      - {series: 'sampan_placement_has_leader{job="sampan",instance="a"}', values: "1x30"}
      - {series: 'sampan_regions_warnings{job="sampan",instance="a"}', values: "1x30"}
      - {series: 'sampan_regions_requests_total{job="sampan",instance="a",kind="read"}', values: "0+100x30"}
      - {series: 'sampan_regions_request_failures_total{job="sampan",instance="a",kind="read",reason="unavailable"}', values: "0+10x30"}
      - {series: 'sampan_regions_disk_free_ratio{job="sampan",instance="a"}', values: "0.08x30"}
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="SampanNoLeader"}', value: 1}
          - {labels: '{alertname="SampanMemberDown"}', value: 1}
          - {labels: '{alertname="SampanProblem"}', value: 1}
          - {labels: '{alertname="SampanStopped"}', value: 1}
          - {labels: '{alertname="SampanNoSpace"}', value: 1}
          - {labels: '{alertname="SampanQuotaNearlyUsed"}', value: 1}
          - {labels: '{alertname="SampanPeerNotConnected"}', value: 1}
          - {labels: '{alertname="SampanLagging"}', value: 1}
          - {labels: '{alertname="SampanSlowDisk"}', value: 1}
          - {labels: '{alertname="SampanLeaderChanges"}', value: 1}
          - {labels: '{alertname="SampanRequestsFail"}', value: 1}
          - {labels: '{alertname="SampanCertificateExpires"}', value: 1}
          - {labels: '{alertname="SampanDamagedFiles"}', value: 1}
          - {labels: '{alertname="SampanKeysUnavailable"}', value: 1}
          - {labels: '{alertname="SampanRegionWarnings"}', value: 1}
          - {labels: '{alertname="SampanRegionRequestsFail"}', value: 1}
          - {labels: '{alertname="SampanDiskNearlyFull"}', value: 1}
    alert_rule_test:
      - alertname: SampanQuotaNearlyUsed
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, job: sampan, instance: a}
            exp_annotations:
              summary: "The data of a fills 90% of its quota"
              description: "At 100 %, writes are refused. Delete keys and compact, or raise quota-backend-bytes."
  - name: only the faulty KMS plug-ins have alerts
    interval: 1m
    input_series:
      - {series: 'up{job="sampan-kms",instance="good"}', values: "1x10"}
      - {series: 'sampan_kms_healthy{instance="good"}', values: "0 1x9"}
      - {series: 'sampan_kms_request_failures_total{instance="good",method="Decrypt"}', values: "3x10"}
      - {series: 'up{job="sampan-kms",instance="a"}', values: "0x10"}
      - {series: 'sampan_kms_healthy{instance="b"}', values: "0x10"}
      - {series: 'sampan_kms_request_failures_total{instance="c",method="Decrypt"}', values: "0+1x10"}
    promql_expr_test:
      - expr: 'count by (alertname, instance) (ALERTS{alertstate="firing"})'
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="SampanKmsDown",instance="a"}', value: 1}
          - {labels: '{alertname="SampanKmsUnhealthy",instance="b"}', value: 1}
          - {labels: '{alertname="SampanKmsRequestsFail",instance="c"}', value: 1}
  - name: only a rejected release that is not corrected has an alert
    interval: 1m
    input_series:
      - {series: 'sampan_config_rejected{instance="good"}', values: "0 1 0x8"}
      - {series: 'sampan_config_rejected{instance="a"}', values: "1x10"}
    promql_expr_test:
      - expr: 'count by (alertname, instance) (ALERTS{alertstate="firing"})'
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="SampanConfigRejected",instance="a"}', value: 1}
  - name: only recent failures of operations on shards have an alert
    interval: 1m
    input_series:
      - {series: 'sampan_shard_operation_duration_seconds_count{instance="good"}', values: "1+1x30"}
      - {series: 'sampan_shard_operation_duration_seconds_count{instance="good",error_type="Sampan.TenantExistsException"}', values: "1+1x30"}
      - {series: 'sampan_shard_operation_duration_seconds_count{instance="old",error_type="System.TimeoutException"}', values: "1x30"}
      - {series: 'sampan_shard_operation_duration_seconds_count{instance="first",error_type="System.TimeoutException"}', values: "_x25 1x5"}
      - {series: 'sampan_shard_operation_duration_seconds_count{instance="again",error_type="System.TimeoutException"}', values: "1x25 2x5"}
    promql_expr_test:
      - expr: 'count by (alertname, instance) (ALERTS{alertstate="firing"})'
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="SampanShardOperationsFail",instance="first"}', value: 1}
          - {labels: '{alertname="SampanShardOperationsFail",instance="again"}', value: 1}
  - name: only faults of the queue and of its consumers have alerts
    interval: 1m
    input_series:
      - {series: 'sampan_queue_catalog_has_leader{job="good",instance="a"}', values: "1x30"}
      - {series: 'sampan_queue_catalog_has_leader{job="good",instance="b"}', values: "0x30"}
      - {series: 'sampan_queue_catalog_has_leader{job="bad",instance="c"}', values: "0x30"}
      - {series: 'sampan_queue_requests_total{job="good",request="Produce"}', values: "0+100x30"}
      - {series: 'sampan_queue_request_failures_total{job="good",request="Produce",error="RequestTimedOut"}', values: "0+1x30"}
      - {series: 'sampan_queue_request_failures_total{job="good",request="Produce",error="MessageTooLarge"}', values: "0+50x30"}
      - {series: 'sampan_queue_requests_total{job="bad",request="Produce"}', values: "0+100x30"}
      - {series: 'sampan_queue_requests_total{job="bad",request="Fetch"}', values: "0+9000x30"}
      - {series: 'sampan_queue_request_failures_total{job="bad",request="Produce",error="KafkaStorageError"}', values: "0+10x30"}
      - {series: 'sampan_queue_consumer_lag{job="good",instance="a",group="idle",topic="t"}', values: "0x30"}
      - {series: 'sampan_queue_consumer_offset{job="good",instance="a",group="idle",topic="t"}', values: "7x30"}
      - {series: 'sampan_queue_consumer_lag{job="good",instance="a",group="busy",topic="t"}', values: "5000x30"}
      - {series: 'sampan_queue_consumer_offset{job="good",instance="a",group="busy",topic="t"}', values: "0+9000x30"}
      - {series: 'sampan_queue_consumer_lag{job="good",instance="b",group="busy",topic="t"}', values: "1x30"}
      - {series: 'sampan_queue_consumer_offset{job="good",instance="b",group="busy",topic="t"}', values: "7x30"}
      - {series: 'sampan_queue_consumer_lag{job="good",instance="a",group="catching-up",topic="t"}', values: "90000-100x30"}
      - {series: 'sampan_queue_consumer_offset{job="good",instance="a",group="catching-up",topic="t"}', values: "0+900x30"}
      - {series: 'sampan_queue_consumer_lag{job="bad",instance="c",group="stopped",topic="t"}', values: "3x30"}
      - {series: 'sampan_queue_consumer_offset{job="bad",instance="c",group="stopped",topic="t"}', values: "7x30"}
      - {series: 'sampan_queue_consumer_lag{job="bad",instance="c",group="slow",topic="t"}', values: "0+500x30"}
      - {series: 'sampan_queue_consumer_offset{job="bad",instance="c",group="slow",topic="t"}', values: "0+10x30"}
    promql_expr_test:
      - expr: 'count by (alertname, job, group) (ALERTS{alertstate="firing"})'
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="SampanQueueNoCatalog",job="bad"}', value: 1}
          - {labels: '{alertname="SampanQueueRequestsFail",job="bad"}', value: 1}
          - {labels: '{alertname="SampanConsumersStopped",job="bad",group="stopped"}', value: 1}
          - {labels: '{alertname="SampanConsumersFallBehind",job="bad",group="slow"}', value: 1}
