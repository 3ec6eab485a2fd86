# Alert rules of Prometheus for the job "sampan". Each description says what to do. alerts_test.yaml tests them.
groups:
  - name: sampan
    rules:
      - alert: SampanNoLeader
        expr: etcd_server_has_leader{job="sampan"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} knows no leader, so it accepts no writes"
          description: "Start the members that are down. /health of this member has the reason."
      - alert: SampanMemberDown
        expr: up{job="sampan"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: "Start it. Its log says why it ended. A cluster of three needs two members."
      - alert: SampanProblem
        expr: max by (job, code) (sampan_problems{severity="critical"}) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The cluster has the critical problem {{ $labels.code }}"
          description: "Run `sampan status`, which says what to do."
      - alert: SampanStopped
        expr: sampan_failed == 1 or sampan_group_failed == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has stopped serving after an error"
          description: "Read its log, then restart it."
      - alert: SampanNoSpace
        expr: sampan_nospace == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refuses writes for lack of space"
          description: "sampan_writes_refused has the reason. Quota or memory: delete keys and compact, or give more of it. Disk: free some space."
      - alert: SampanQuotaNearlyUsed
        expr: etcd_mvcc_db_total_size_in_bytes{job="sampan"} / etcd_server_quota_backend_bytes{job="sampan"} > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The data of {{ $labels.instance }} fills {{ $value | humanizePercentage }} of its quota"
          description: "At 100 %, writes are refused. Delete keys and compact, or raise quota-backend-bytes."
      - alert: SampanPeerNotConnected
        expr: etcd_network_active_peers{job="sampan"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has no connection to member {{ $labels.Remote }}"
          description: "Check whether that member runs, and the network between the two."
      - alert: SampanLagging
        expr: |
          etcd_server_proposals_applied_total{job="sampan"}
            < on (job) group_left () max by (job) (etcd_server_proposals_committed_total{job="sampan"} offset 2m)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} applies writes more than two minutes after the other members"
          description: "Check its disk, its processor and its network."
      - alert: SampanSlowDisk
        expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{job="sampan"}[5m])) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "1 % of the disk syncs of {{ $labels.instance }} take longer than {{ $value | humanizeDuration }}"
          description: "Writes wait for them. Find what else uses the disk, or use a faster one."
      - alert: SampanLeaderChanges
        expr: max by (job) (increase(etcd_server_leader_changes_seen_total{job="sampan"}[15m])) > 3
        labels: {severity: warning}
        annotations:
          summary: "The leader changed {{ $value | humanize }} times within 15 minutes"
          description: "Slow disks, a slow network or busy processors cause this."
      - alert: SampanRequestsFail
        expr: |
          sum by (job, instance) (
              rate(grpc_server_handled_total{job="sampan", grpc_service="etcdserverpb.KV",
                grpc_code=~"Unavailable|DeadlineExceeded|ResourceExhausted|Internal|Unknown|DataLoss"}[5m]))
            / sum by (job, instance) (rate(grpc_server_handled_total{job="sampan", grpc_service="etcdserverpb.KV"}[5m])) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the reads and writes at {{ $labels.instance }} fail"
          description: "The label grpc_code of grpc_server_handled_total has the status of the failed calls."
      - alert: SampanKeysUnavailable
        expr: max by (job) (sampan_regions_unavailable) > 0 or max by (job) (sampan_placement_has_leader) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A region of keys or messages, or the placement group, has no majority"
          description: "Start the members that are down. `sampan region list` names them."
      - alert: SampanRegionWarnings
        expr: max by (job) (sampan_regions_warnings) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The regions have {{ $value }} warnings that need an administrator"
          description: "`sampan region list` shows them."
      - alert: SampanRegionRequestsFail
        expr: |
          sum by (job, instance) (rate(sampan_regions_request_failures_total[5m]))
            / sum by (job, instance) (rate(sampan_regions_requests_total[5m])) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests to the key-value store at {{ $labels.instance }} fail"
          description: "The label reason of sampan_regions_request_failures_total says why."
      - alert: SampanDiskNearlyFull
        expr: sampan_regions_disk_free_ratio < 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Only {{ $value | humanizePercentage }} of the disk of {{ $labels.instance }} is free"
          description: "Below 7 %, the queue refuses messages. Below 5 %, the key-value store only accepts deletions. Free space on the disk, or delete keys or topics."
      - alert: SampanCertificateExpires
        expr: sampan_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.instance }} for {{ $labels.for }} expires in {{ $value | humanizeDuration }}"
          description: "Replace its files. No restart is needed."
      - alert: SampanDamagedFiles
        expr: sampan_disk_damages_total > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} found damaged files when it started"
          description: "Its log names them. Check the disk."
  # For the job "sampan-kms", which scrapes `sampan kms serve`.
  - name: sampan-kms
    rules:
      - alert: SampanKmsDown
        expr: up{job="sampan-kms"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The KMS plug-in at {{ $labels.instance }} does not answer"
          description: "Start it. Within three minutes of its exit, its API server can no longer write secrets."
      - alert: SampanKmsUnhealthy
        expr: sampan_kms_healthy == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The KMS plug-in at {{ $labels.instance }} cannot use all keys"
          description: "Its log and `sampan alarms` say what to do."
      - alert: SampanKmsRequestsFail
        expr: increase(sampan_kms_request_failures_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.method }} requests to the KMS plug-in at {{ $labels.instance }} fail"
          description: "The API server's log says why. See also `sampan kms status`."
  # For `sampan pods follow`.
  - name: sampan-pods
    rules:
      - alert: SampanPodsLate
        expr: sampan_pods_success_ratio < 0.99 and sampan_pods_late >= 5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Only {{ $value | humanizePercentage }} of the pods are delivered in time"
          description: "`sampan pods` lists the late pods and their causes."
      - alert: SampanPodsUnchecked
        expr: |
          count by (job) (last_over_time(sampan_pods_active[1h]))
            unless sum by (job) (rate(sampan_pods_checks_total[5m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "No instance of `sampan pods follow` checks the pods"
          description: "Start an instance, or read its log."
      - alert: SampanNodeRepairFails
        expr: sampan_nodes_repair_failing > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The API server refuses a taint or an eviction"
          description: "The log of `sampan pods follow` says why."
  # For services that export their OpenTelemetry metrics to Prometheus.
  - name: sampan-services
    rules:
      - alert: SampanConfigRejected
        expr: sampan_config_rejected > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} rejects the newest release of its configuration"
          description: "A value is invalid, or a secret cannot be decrypted. `sampan config status` says which."
      # The second line covers the first failure, which has no earlier sample.
      - alert: SampanShardOperationsFail
        expr: |
          increase(sampan_shard_operation_duration_seconds_count{error_type!~"|.*(TenantExists|Canceled)Exception"}[15m]) > 0
            or (sampan_shard_operation_duration_seconds_count{error_type!~"|.*(TenantExists|Canceled)Exception"}
              unless sampan_shard_operation_duration_seconds_count offset 15m)
        labels: {severity: warning}
        annotations:
          summary: "The operation {{ $labels.operation }} on the shard map {{ $labels.map }} has failed at {{ $labels.instance }}"
          description: "The warning with the event ID 21002 in the instance's log names the shard and the reason."
  # For the job "sampan". The members export these metrics after the first use of the message queue.
  - name: sampan-queue
    rules:
      - alert: SampanQueueNoCatalog
        expr: max by (job) (sampan_queue_catalog_has_leader) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The catalog of the message queue has no leader, so consumer groups do not work"
          description: "Start the members that are down. If all run, read their logs."
      - alert: SampanQueueRequestsFail
        expr: |
          sum by (job, instance, request) (rate(sampan_queue_request_failures_total{
              error=~"RequestTimedOut|NotEnoughReplicas|KafkaStorageError|LeaderNotAvailable|NotLeaderOrFollower|CoordinatorNotAvailable|ConnectionClosed"}[5m]))
            / sum by (job, instance, request) (rate(sampan_queue_requests_total[5m])) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the {{ $labels.request }} requests at {{ $labels.instance }} fail"
          description: "The label error of sampan_queue_request_failures_total says why."
      - alert: SampanConsumersStopped
        expr: |
          sum by (job, group, topic) (sampan_queue_consumer_lag) > 0
            and sum by (job, group, topic) (sampan_queue_consumer_offset)
              == sum by (job, group, topic) (sampan_queue_consumer_offset offset 5m)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.group }} has stopped reading {{ $labels.topic }}, where {{ $value }} messages wait"
          description: "Start its consumers, or read their logs. `sampan consumers` shows how many run."
      - alert: SampanConsumersFallBehind
        expr: |
          sum by (job, group, topic) (sampan_queue_consumer_lag) > 1000
            and sum by (job, group, topic) (sampan_queue_consumer_lag)
              > sum by (job, group, topic) (sampan_queue_consumer_lag offset 5m)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The lag of {{ $labels.group }} in {{ $labels.topic }} has grown to {{ $value }} messages"
          description: "Add consumers, or make them faster. `sampan consumers lag GROUP` shows each partition."
