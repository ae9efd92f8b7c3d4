# Tests of rules.yaml: promtool test rules rules-test.yaml. AlertsTest runs them too.
#
# Each one names all alerts that fire at a time, so that it also shows which stay silent.
rule_files: [rules.yaml]
evaluation_interval: 1m
tests:
  - name: a healthy cluster is silent, also while a node restarts and data is copied
    interval: 1m
    input_series:
      - {series: 'up{job="moorage", namespace="moorage-system"}', values: '1x1500'}
      - {series: 'moorage_group_has_leader{namespace="storage", moorage_io_cluster="main", group="g1"}', values: '1x10 0 1x200'}
      - {series: 'moorage_cluster_condition{namespace="storage", moorage_io_cluster="main", condition="Ready", reason="Ready"}', values: '1x211'}
      - {series: 'moorage_cluster_condition{namespace="storage", moorage_io_cluster="main", condition="Degraded", reason="ReplicasNotReady"}', values: '1x211'}
      - {series: 'moorage_cluster_condition{namespace="storage", moorage_io_cluster="main", condition="Progressing", reason="Updating"}', values: '1x211'}
      - {series: 'moorage_replica_state{namespace="storage", moorage_io_cluster="main", pod="main-node-1", group="g1", state="Unreachable"}', values: '0x10 1x10 _x190'}
      - {series: 'moorage_replica_state{namespace="storage", moorage_io_cluster="main", pod="main-node-1", group="g1", state="CatchingUp"}', values: '_x21 1x189'}
      - {series: 'moorage_replica_lag_entries{namespace="storage", moorage_io_cluster="main", pod="main-node-1", group="g1"}', values: '0x20 900000-4000x189'}
      - {series: 'moorage_extents_missing{namespace="storage", moorage_io_cluster="main", pod="main-node-1"}', values: '0x20 50000-200x189'}
      - {series: 'moorage_disk_full{namespace="storage", moorage_io_cluster="main", pod="main-node-1"}', values: '0x211'}
      - {series: 'moorage_disk_capacity_bytes{namespace="storage", moorage_io_cluster="main", pod="main-node-1"}', values: '1000x211'}
      - {series: 'moorage_disk_free_bytes{namespace="storage", moorage_io_cluster="main", pod="main-node-1"}', values: '900-1x211'}
      - {series: 'moorage_cluster_last_round_seconds{namespace="storage", moorage_io_cluster="main"}', values: '0+60x211'}
      - {series: 'moorage_findings{namespace="storage", moorage_io_cluster="main"}', values: '0x211'}
      - {series: 'moorage_certificate_expiry_seconds{namespace="storage", moorage_io_cluster="main", certificate="main-ca"}', values: '7776000-60x211'}
      - {series: 'moorage_certificate_lifetime_seconds{namespace="storage", moorage_io_cluster="main", certificate="main-ca"}', values: '7776000x211'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 13m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 1h
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 3h
        exp_samples: []
  - name: a group without a leader
    interval: 1m
    input_series:
      - {series: 'up{job="moorage", namespace="moorage-system"}', values: '1x1500'}
      - {series: 'moorage_group_has_leader{namespace="storage", moorage_io_cluster="main", group="g1"}', values: '1 0x20'}
      - {series: 'moorage_group_has_leader{namespace="storage", moorage_io_cluster="main", group="g2"}', values: '1x20'}
      - {series: 'moorage_cluster_condition{namespace="storage", moorage_io_cluster="main", condition="Ready", reason="GroupsNotReady"}', values: '0x20'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 2m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - {labels: 'ALERTS{alertname="MoorageGroupWithoutLeader", alertstate="firing", severity="critical", namespace="storage", moorage_io_cluster="main", group="g1"}', value: 1}
  - name: no API server answers
    interval: 1m
    input_series:
      - {series: 'up{job="moorage", namespace="moorage-system"}', values: '1x1500'}
      - {series: 'moorage_group_has_leader{namespace="storage", moorage_io_cluster="main", group="g1"}', values: '1x20'}
      - {series: 'moorage_cluster_condition{namespace="storage", moorage_io_cluster="main", condition="Ready", reason="ApiNotReady"}', values: '0x20'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 4m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 6m
        exp_samples:
          - {labels: 'ALERTS{alertname="MoorageClusterNotReady", alertstate="firing", severity="critical", namespace="storage", moorage_io_cluster="main"}', value: 1}
  - name: requests fail; those for which there is no space do not count
    interval: 1m
    input_series:
      - {series: 'up{job="moorage", namespace="moorage-system"}', values: '1x1500'}
      - {series: 'moorage_http_requests_seconds_count{namespace="storage", moorage_io_cluster="main", status="200"}', values: '0+90x30'}
      - {series: 'moorage_http_requests_seconds_count{namespace="storage", moorage_io_cluster="main", status="507"}', values: '0+90x30'}
      - {series: 'moorage_s3_requests_seconds_count{namespace="storage", moorage_io_cluster="main", status="200"}', values: '0+90x30'}
      - {series: 'moorage_s3_requests_seconds_count{namespace="storage", moorage_io_cluster="main", status="503"}', values: '0+10x30'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 8m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - {labels: 'ALERTS{alertname="MoorageRequestsFail", alertstate="firing", severity="critical", namespace="storage", moorage_io_cluster="main"}', value: 1}
  - name: one failure among few requests
    interval: 1m
    input_series:
      - {series: 'up{job="moorage", namespace="moorage-system"}', values: '1x1500'}
      - {series: 'moorage_http_requests_seconds_count{namespace="storage", moorage_io_cluster="main", status="200"}', values: '0+1x30'}
      - {series: 'moorage_http_requests_seconds_count{namespace="storage", moorage_io_cluster="main", status="500"}', values: '0+1x30'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples: []
  - name: replicas on a lost node that no other node can take
    interval: 1m
    input_series:
      - {series: 'up{job="moorage", namespace="moorage-system"}', values: '1x1500'}
      - {series: 'moorage_replica_state{namespace="storage", moorage_io_cluster="main", pod="main-node-1", group="g1", state="Unreachable"}', values: '1x60'}
      - {series: 'moorage_replica_state{namespace="storage", moorage_io_cluster="main", pod="main-node-1", group="g2", state="Failed"}', values: '1x60'}
      - {series: 'moorage_replica_state{namespace="storage", moorage_io_cluster="main", pod="main-node-2", group="g2", state="Ready"}', values: '1x60'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 29m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 31m
        exp_samples:
          - {labels: 'ALERTS{alertname="MoorageReplicasLost", alertstate="firing", severity="warning", namespace="storage", moorage_io_cluster="main", pod="main-node-1"}', value: 1}
  - name: a replica that does not catch up, and a node that does not get its data
    interval: 1m
    input_series:
      - {series: 'up{job="moorage", namespace="moorage-system"}', values: '1x1500'}
      - {series: 'moorage_replica_lag_entries{namespace="storage", moorage_io_cluster="main", pod="main-node-1", group="g1"}', values: '20000+10x100'}
      - {series: 'moorage_extents_missing{namespace="storage", moorage_io_cluster="main", pod="main-node-1"}', values: '7x100'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 50m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 70m
        exp_samples:
          - {labels: 'ALERTS{alertname="MoorageReplicaLags", alertstate="firing", severity="warning", namespace="storage", moorage_io_cluster="main", pod="main-node-1", group="g1"}', value: 1}
          - {labels: 'ALERTS{alertname="MoorageExtentsMissing", alertstate="firing", severity="warning", namespace="storage", moorage_io_cluster="main", pod="main-node-1"}', value: 1}
  - name: a scrub finds damage
    interval: 1m
    input_series:
      - {series: 'up{job="moorage", namespace="moorage-system"}', values: '1x1500'}
      - {series: 'moorage_scrub_bad_total{namespace="storage", moorage_io_cluster="main", pod="main-node-1"}', values: '0x10 1x600'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 9m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 12m
        exp_samples:
          - {labels: 'ALERTS{alertname="MoorageDamagedData", alertstate="firing", severity="warning", namespace="storage", moorage_io_cluster="main", pod="main-node-1"}', value: 1}
      - expr: ALERTS{alertstate="firing"}
        eval_time: 7h
        exp_samples: []
  - name: scrubs fall behind, or are switched off
    interval: 1m
    input_series:
      - {series: 'up{job="moorage", namespace="moorage-system"}', values: '1x1500'}
      - {series: 'moorage_scrub_unverified_age_seconds{namespace="storage", moorage_io_cluster="main", pod="main-node-1"}', values: '4000000+60x1500'}
      - {series: 'moorage_scrub_interval_seconds{namespace="storage", moorage_io_cluster="main", pod="main-node-1"}', values: '2592000x1500'}
      - {series: 'moorage_scrub_unverified_age_seconds{namespace="storage", moorage_io_cluster="main", pod="main-node-2"}', values: '4000000+60x1500'}
      - {series: 'moorage_scrub_interval_seconds{namespace="storage", moorage_io_cluster="main", pod="main-node-2"}', values: '0x1500'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 23h
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 1450m
        exp_samples:
          - {labels: 'ALERTS{alertname="MoorageScrubOverdue", alertstate="firing", severity="warning", namespace="storage", moorage_io_cluster="main", pod="main-node-1"}', value: 1}
  - name: a clock is ahead
    interval: 1m
    input_series:
      - {series: 'up{job="moorage", namespace="moorage-system"}', values: '1x1500'}
      - {series: 'moorage_clock_seconds{namespace="storage", moorage_io_cluster="main", pod="main-node-1"}', values: '300+60x60'}
      - {series: 'moorage_clock_seconds{namespace="storage", moorage_io_cluster="main", pod="main-node-2"}', values: '2+60x60'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - {labels: 'ALERTS{alertname="MoorageClockSkew", alertstate="firing", severity="warning", namespace="storage", moorage_io_cluster="main", pod="main-node-1"}', value: 1}
  - name: a read finds damage
    interval: 1m
    input_series:
      - {series: 'up{job="moorage", namespace="moorage-system"}', values: '1x1500'}
      - {series: 'moorage_extents_corrupt_total{namespace="storage", moorage_io_cluster="main", pod="main-node-1"}', values: '0x10 3x60'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 12m
        exp_samples:
          - {labels: 'ALERTS{alertname="MoorageDamagedData", alertstate="firing", severity="warning", namespace="storage", moorage_io_cluster="main", pod="main-node-1"}', value: 1}
  - name: a disk that is full in three days
    interval: 1m
    input_series:
      - {series: 'up{job="moorage", namespace="moorage-system"}', values: '1x1500'}
      - {series: 'moorage_disk_capacity_bytes{namespace="storage", moorage_io_cluster="main", pod="main-node-1"}', values: '1000000x2000'}
      - {series: 'moorage_disk_full{namespace="storage", moorage_io_cluster="main", pod="main-node-1"}', values: '0x2000'}
      - {series: 'moorage_disk_free_bytes{namespace="storage", moorage_io_cluster="main", pod="main-node-1"}', values: '500000-100x2000'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 30m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 5h
        exp_samples:
          - {labels: 'ALERTS{alertname="MoorageDiskFillsUp", alertstate="firing", severity="warning", namespace="storage", moorage_io_cluster="main", pod="main-node-1"}', value: 1}
    alert_rule_test:
      - alertname: MoorageDiskFillsUp
        eval_time: 1000m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: storage, moorage_io_cluster: main, pod: main-node-1}
            exp_annotations:
              summary: The disk of storage/main-node-1 is full in 2d 18h 40m 0s, at the rate of the last day.
              description: Then writes fail with 507.
              runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#mooragediskfillsup
  - name: a disk that fills slowly, or is half empty
    interval: 1m
    input_series:
      - {series: 'up{job="moorage", namespace="moorage-system"}', values: '1x1500'}
      - {series: 'moorage_disk_capacity_bytes{namespace="storage", moorage_io_cluster="main", pod="main-node-1"}', values: '1000000x2000'}
      - {series: 'moorage_disk_full{namespace="storage", moorage_io_cluster="main", pod="main-node-1"}', values: '0x2000'}
      - {series: 'moorage_disk_free_bytes{namespace="storage", moorage_io_cluster="main", pod="main-node-1"}', values: '400000-10x2000'}
      - {series: 'moorage_disk_free_bytes{namespace="storage", moorage_io_cluster="main", pod="main-node-2"}', values: '900000-200x1000'}
      - {series: 'moorage_disk_capacity_bytes{namespace="storage", moorage_io_cluster="main", pod="main-node-2"}', values: '1000000x1000'}
      - {series: 'moorage_disk_full{namespace="storage", moorage_io_cluster="main", pod="main-node-2"}', values: '0x1000'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20h
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 16h
        exp_samples: []
  - name: space that stays low
    interval: 1m
    input_series:
      - {series: 'up{job="moorage", namespace="moorage-system"}', values: '1x1500'}
      - {series: 'moorage_cluster_condition{namespace="storage", moorage_io_cluster="main", condition="SpaceLow", reason="DisksFilling"}', values: '1x30'}
      - {series: 'moorage_cluster_condition{namespace="storage", moorage_io_cluster="other", condition="SpaceLow", reason="EnoughSpace"}', values: '0x30'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 10m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - {labels: 'ALERTS{alertname="MoorageSpaceLow", alertstate="firing", severity="warning", namespace="storage", moorage_io_cluster="main", reason="DisksFilling"}', value: 1}
  - name: a full disk
    interval: 1m
    input_series:
      - {series: 'up{job="moorage", namespace="moorage-system"}', values: '1x1500'}
      - {series: 'moorage_disk_full{namespace="storage", moorage_io_cluster="main", pod="main-node-1"}', values: '0 1x20'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 5m
        exp_samples:
          - {labels: 'ALERTS{alertname="MoorageDiskFull", alertstate="firing", severity="critical", namespace="storage", moorage_io_cluster="main", pod="main-node-1"}', value: 1}
  - name: a certificate that is not renewed
    interval: 1m
    input_series:
      - {series: 'up{job="moorage", namespace="moorage-system"}', values: '1x1500'}
      - {series: 'moorage_certificate_lifetime_seconds{namespace="storage", moorage_io_cluster="main", certificate="main-ca"}', values: '86400x1440'}
      - {series: 'moorage_certificate_expiry_seconds{namespace="storage", moorage_io_cluster="main", certificate="main-ca"}', values: '86400-60x1440'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 19h
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 21h
        exp_samples:
          - {labels: 'ALERTS{alertname="MoorageCertificateExpires", alertstate="firing", severity="warning", namespace="storage", moorage_io_cluster="main", certificate="main-ca"}', value: 1}
      - expr: ALERTS{alertstate="firing"}
        eval_time: 1410m
        exp_samples:
          - {labels: 'ALERTS{alertname="MoorageCertificateExpires", alertstate="firing", severity="warning", namespace="storage", moorage_io_cluster="main", certificate="main-ca"}', value: 1}
          - {labels: 'ALERTS{alertname="MoorageCertificateExpiresSoon", alertstate="firing", severity="critical", namespace="storage", moorage_io_cluster="main", certificate="main-ca"}', value: 1}
  - name: a stuck update, and a spec that cannot be applied
    interval: 1m
    input_series:
      - {series: 'moorage_findings{namespace="storage", moorage_io_cluster="main"}', values: '2x60'}
      - {series: 'up{job="moorage", namespace="moorage-system"}', values: '1x1500'}
      - {series: 'moorage_cluster_condition{namespace="storage", moorage_io_cluster="main", condition="Progressing", reason="UpdateStuck"}', values: '0x60'}
      - {series: 'moorage_cluster_condition{namespace="storage", moorage_io_cluster="main", condition="Degraded", reason="GroupsBlocked"}', values: '1x60'}
      - {series: 'moorage_cluster_condition{namespace="storage", moorage_io_cluster="main", condition="Ready", reason="Ready"}', values: '1x60'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - {labels: 'ALERTS{alertname="MoorageUpdateStuck", alertstate="firing", severity="warning", namespace="storage", moorage_io_cluster="main"}', value: 1}
      - expr: ALERTS{alertstate="firing"}
        eval_time: 40m
        exp_samples:
          - {labels: 'ALERTS{alertname="MoorageUpdateStuck", alertstate="firing", severity="warning", namespace="storage", moorage_io_cluster="main"}', value: 1}
          - {labels: 'ALERTS{alertname="MoorageClusterDegraded", alertstate="firing", severity="warning", namespace="storage", moorage_io_cluster="main", reason="GroupsBlocked"}', value: 1}
  - name: no operator
    interval: 1m
    input_series:
      - {series: 'up{job="moorage", namespace="elsewhere"}', values: '1x60'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 10m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - {labels: 'ALERTS{alertname="MoorageOperatorAbsent", alertstate="firing", severity="warning"}', value: 1}
  - name: an operator that hangs, and one that fails
    interval: 1m
    input_series:
      - {series: 'up{job="moorage", namespace="moorage-system"}', values: '1x1500'}
      - {series: 'moorage_cluster_last_round_seconds{namespace="storage", moorage_io_cluster="main"}', values: '0+60x10 600x60'}
      - {series: 'operator_sdk_reconciliations_failed_total{namespace="moorage-system", kind="Volume", exception="KubernetesClientException"}', values: '0+1x100'}
      - {series: 'operator_sdk_reconciliations_failed_total{namespace="moorage-system", kind="Snapshot", exception="KubernetesClientException"}', values: '0 3x100'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 50m
        exp_samples:
          - {labels: 'ALERTS{alertname="MoorageClusterNotReconciled", alertstate="firing", severity="warning", namespace="storage", moorage_io_cluster="main"}', value: 1}
          - {labels: 'ALERTS{alertname="MoorageReconcilesFail", alertstate="firing", severity="warning", namespace="moorage-system", kind="Volume"}', value: 1}
  - name: a cold store that fails, and one that fails briefly
    interval: 1m
    input_series:
      - {series: 'up{job="moorage", namespace="moorage-system"}', values: '1x30'}
      - {series: 'moorage_cold_store_healthy{namespace="storage", cluster="main", store="away"}', values: '0x30'}
      - {series: 'moorage_cold_store_healthy{namespace="storage", cluster="main", store="brief"}', values: '1x10 0x20'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - {labels: 'ALERTS{alertname="MoorageColdStoreFailing", alertstate="firing", severity="critical", namespace="storage", cluster="main", store="away"}', value: 1}
  - name: late backups, and a damaged repository
    interval: 1m
    input_series:
      - {series: 'up{job="moorage", namespace="moorage-system"}', values: '1x1500'}
      - {series: 'moorage_backup_overdue_seconds{namespace="storage", schedule="nightly"}', values: '0x60 0+60x600'}
      - {series: 'moorage_backup_overdue_seconds{namespace="storage", schedule="slow"}', values: '0+60x300 0x300'}
      - {series: 'moorage_backup_degraded{namespace="storage", schedule="weekly"}', values: '0x60 1x600'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 80m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 440m
        exp_samples:
          - {labels: 'ALERTS{alertname="MoorageBackupOverdue", alertstate="firing", severity="warning", namespace="storage", schedule="nightly"}', value: 1}
          - {labels: 'ALERTS{alertname="MoorageBackupDegraded", alertstate="firing", severity="warning", namespace="storage", schedule="weekly"}', value: 1}
  - name: a second site that falls behind, and one that was never complete
    interval: 1m
    input_series:
      - {series: 'up{job="moorage", namespace="moorage-system"}', values: '1x100'}
      - {series: 'moorage_replication_checkpoint_seconds{namespace="storage", volume="cut"}', values: '0+60x10 600x60'}
      - {series: 'moorage_replication_checkpoint_seconds{namespace="storage", volume="idle"}', values: '0+60x70'}
      - {series: 'moorage_replication_writable_until_seconds{namespace="storage", volume="cut"}', values: '1800+60x10 2400x60'}
      - {series: 'moorage_replication_writable_until_seconds{namespace="storage", volume="idle"}', values: '1800+60x70'}
      - {series: 'moorage_replication_healthy{namespace="storage", volume="new"}', values: '0x70'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 40m
        exp_samples:
          - {labels: 'ALERTS{alertname="MoorageReplicationBehind", alertstate="firing", severity="warning", namespace="storage", volume="cut"}', value: 1}
          - {labels: 'ALERTS{alertname="MoorageWritesWillStop", alertstate="firing", severity="critical", namespace="storage", volume="cut"}', value: 1}
          - {labels: 'ALERTS{alertname="MoorageReplicationUnhealthy", alertstate="firing", severity="warning", namespace="storage", volume="new"}', value: 1}
  - name: a short lock after a restart, a lasting one, and a key service that is away
    interval: 1m
    input_series:
      - {series: 'up{job="moorage", namespace="moorage-system"}', values: '1x100'}
      - {series: 'moorage_replicas_locked{namespace="storage", moorage_io_cluster="main", pod="main-node-0"}', values: '1x2 0x5 1x30'}
      - {series: 'moorage_replicas_key_problems{namespace="storage", moorage_io_cluster="main", pod="main-node-0"}', values: '1x40'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 2m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - {labels: 'ALERTS{alertname="MoorageVolumeLocked", alertstate="firing", severity="critical", namespace="storage", moorage_io_cluster="main"}', value: 1}
          - {labels: 'ALERTS{alertname="MoorageKeyUnavailable", alertstate="firing", severity="warning", namespace="storage", moorage_io_cluster="main"}', value: 1}
  - name: a job that keeps failing, and one that advances between its failures
    interval: 1m
    input_series:
      - {series: 'up{job="moorage", namespace="moorage-system"}', values: '1x60'}
      - {series: 'moorage_job_failing_seconds{namespace="storage", moorage_io_cluster="main", pod="main-mover", kind="rewrite"}', values: '0+60x40'}
      - {series: 'moorage_job_failing_seconds{namespace="storage", moorage_io_cluster="main", pod="main-mover", kind="backup"}', values: '0+60x12 0+60x12 0+60x12'}
      - {series: 'moorage_job_failing_seconds{namespace="storage", moorage_io_cluster="main", pod="main-mover", kind="audit"}', values: '0x40'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 14m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - {labels: 'ALERTS{alertname="MoorageJobKeepsFailing", alertstate="firing", severity="warning", namespace="storage", moorage_io_cluster="main", kind="rewrite"}', value: 1}
  - name: movers that restart, are replaced, do not answer, keep crashing, or have no pod
    interval: 1m
    input_series:
      - {series: 'up{job="moorage", namespace="moorage-system"}', values: '1x60'}
      - {series: 'up{job="restarted-metrics", namespace="storage", moorage_io_cluster="restarted", app_kubernetes_io_component="storage-node", pod="restarted-storage-node"}', values: '1x60'}
      - {series: 'up{job="replaced-metrics", namespace="storage", moorage_io_cluster="replaced", app_kubernetes_io_component="storage-node", pod="replaced-storage-node"}', values: '1x60'}
      - {series: 'up{job="silent-metrics", namespace="storage", moorage_io_cluster="silent", app_kubernetes_io_component="storage-node", pod="silent-storage-node"}', values: '1x60'}
      - {series: 'up{job="crashing-metrics", namespace="storage", moorage_io_cluster="crashing", app_kubernetes_io_component="storage-node", pod="crashing-storage-node"}', values: '1x60'}
      - {series: 'up{job="pending-metrics", namespace="storage", moorage_io_cluster="pending", app_kubernetes_io_component="storage-node", pod="pending-storage-node"}', values: '1x60'}
      - {series: 'up{job="restarted-metrics", namespace="storage", moorage_io_cluster="restarted", app_kubernetes_io_component="mover", pod="restarted-mover"}', values: '1x20 0 0 1x38'}
      - {series: 'up{job="replaced-metrics", namespace="storage", moorage_io_cluster="replaced", app_kubernetes_io_component="mover", pod="old"}', values: '1x20 stale'}
      - {series: 'up{job="replaced-metrics", namespace="storage", moorage_io_cluster="replaced", app_kubernetes_io_component="mover", pod="new"}', values: '_x23 0 1x36'}
      - {series: 'up{job="silent-metrics", namespace="storage", moorage_io_cluster="silent", app_kubernetes_io_component="mover", pod="silent-mover"}', values: '1x20 0x40'}
      - {series: 'up{job="crashing-metrics", namespace="storage", moorage_io_cluster="crashing", app_kubernetes_io_component="mover", pod="crashing-mover"}', values: '1x20 0 0 0 1 0 0 0 1 0 0 0 1 0 0 0 1 0 0 0 1 0 0 0 1 0 0 0 1 0 0 0 1 0 0 0 1 0 0 0 1'}
      - {series: 'up{job="pending-metrics", namespace="storage", moorage_io_cluster="pending", app_kubernetes_io_component="mover", pod="pending-mover"}', values: '1x20 stale'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 27m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 40m
        exp_samples:
          - {labels: 'ALERTS{alertname="MoorageMoverDown", alertstate="firing", severity="warning", namespace="storage", moorage_io_cluster="silent"}', value: 1}
          - {labels: 'ALERTS{alertname="MoorageMoverDown", alertstate="firing", severity="warning", namespace="storage", moorage_io_cluster="crashing"}', value: 1}
          - {labels: 'ALERTS{alertname="MoorageMoverDown", alertstate="firing", severity="warning", namespace="storage", moorage_io_cluster="pending"}', value: 1}
  - name: mounts that pause, miss files, have no lease or get a standby are silent
    interval: 1m
    input_series:
      - {series: 'up{job="moorage", namespace="moorage-system"}', values: '1x100'}
      - {series: 'moorage_mount_oldest_call_seconds{node="a", volume="busy", path="/busy"}', values: '0x5 20 80 0x20'}
      - {series: 'moorage_mount_unsent_age_seconds{node="a", volume="busy", path="/busy"}', values: '1x5 61 121 1x20'}
      - {series: 'moorage_mount_lease_remaining_seconds{node="a", volume="busy", path="/busy"}', values: '85x5 60 85x20'}
      - {series: 'moorage_mount_lease_remaining_seconds{node="a", volume="idle", path="/idle"}', values: 'NaN NaN NaN NaN NaN NaN NaN NaN'}
      - {series: 'moorage_mount_lost_bytes_total{node="a", volume="busy", path="/busy"}', values: '0x27'}
      - {series: 'moorage_mount_lease_losses_total{node="a", volume="busy", path="/busy"}', values: '0x27'}
      - {series: 'moorage_mount_errors_total{node="a", volume="busy", path="/busy", operation="lookup", errno="ENOENT"}', values: '0+900x27'}
      - {series: 'moorage_mount_errors_total{node="a", volume="busy", path="/busy", operation="write", errno="EIO"}', values: '0x5 1x21'}
      - {series: 'up{app_kubernetes_io_component="csi-daemon", node="a", pod="old"}', values: '1x27'}
      - {series: 'up{app_kubernetes_io_component="csi-daemon", node="a", pod="standby"}', values: '0x27'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 7m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples: []
  - name: a mount that cannot reach its cluster
    interval: 1m
    input_series:
      - {series: 'up{job="moorage", namespace="moorage-system"}', values: '1x100'}
      - {series: 'moorage_mount_oldest_call_seconds{node="a", volume="cut", path="/cut"}', values: '0+60x20'}
      - {series: 'moorage_mount_unsent_age_seconds{node="a", volume="cut", path="/cut"}', values: '0+60x20'}
      - {series: 'moorage_mount_lease_remaining_seconds{node="a", volume="cut", path="/cut"}', values: '85 25 NaN NaN NaN NaN NaN'}
      - {series: 'moorage_mount_lease_losses_total{node="a", volume="cut", path="/cut"}', values: '0 0 1x18'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 1m
        exp_samples:
          - {labels: 'ALERTS{alertname="MoorageMountLeaseNotRenewed", alertstate="firing", severity="warning", node="a", volume="cut"}', value: 1}
      - expr: ALERTS{alertstate="firing"}
        eval_time: 6m
        exp_samples:
          - {labels: 'ALERTS{alertname="MoorageMountCallsHang", alertstate="firing", severity="critical", node="a", volume="cut"}', value: 1}
          - {labels: 'ALERTS{alertname="MoorageMountWritesNotSent", alertstate="firing", severity="critical", node="a", volume="cut"}', value: 1}
          - {labels: 'ALERTS{alertname="MoorageMountLeaseLost", alertstate="firing", severity="warning", node="a", volume="cut"}', value: 1}
  - name: lost writes fire for an hour, also if they are the first value of their series
    interval: 1m
    input_series:
      - {series: 'up{job="moorage", namespace="moorage-system"}', values: '1x100'}
      - {series: 'moorage_mount_lost_bytes_total{node="a", volume="old", path="/old"}', values: '0x9 4096x90'}
      - {series: 'moorage_mount_lost_bytes_total{node="a", volume="new", path="/new"}', values: '_x10 4096x90'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 9m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 12m
        exp_samples:
          - {labels: 'ALERTS{alertname="MoorageMountLostWrites", alertstate="firing", severity="critical", node="a", volume="old"}', value: 1}
          - {labels: 'ALERTS{alertname="MoorageMountLostWrites", alertstate="firing", severity="critical", node="a", volume="new"}', value: 1}
      - expr: ALERTS{alertstate="firing"}
        eval_time: 75m
        exp_samples: []
  - name: a mount that keeps failing, and a machine without a mount daemon
    interval: 1m
    input_series:
      - {series: 'up{job="moorage", namespace="moorage-system"}', values: '1x100'}
      - {series: 'moorage_mount_errors_total{node="a", volume="broken", path="/broken", operation="read", errno="EIO"}', values: '0+3x20'}
      - {series: 'up{app_kubernetes_io_component="csi-daemon", node="b", pod="crashing"}', values: '1 0x20'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 4m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - {labels: 'ALERTS{alertname="MoorageMountErrors", alertstate="firing", severity="warning", node="a", volume="broken"}', value: 1}
          - {labels: 'ALERTS{alertname="MoorageMountDaemonDown", alertstate="firing", severity="critical", node="b"}', value: 1}
  - name: findings alert once for all API servers, unless they have an alert of their own
    interval: 1m
    input_series:
      - {series: 'up{job="moorage", namespace="moorage-system"}', values: '1x60'}
      - {series: 'moorage_finding{namespace="storage", moorage_io_cluster="main", resource="Volume/a", reason="VolumeFull", runbook="VolumeFull", severity="critical", pod="x"}', values: '1x60'}
      - {series: 'moorage_finding{namespace="storage", moorage_io_cluster="main", resource="Volume/a", reason="VolumeFull", runbook="VolumeFull", severity="critical", pod="y"}', values: '1x60'}
      - {series: 'moorage_finding{namespace="storage", moorage_io_cluster="main", resource="Snapshot/b", reason="StateLost", runbook="MoorageFinding", severity="warning"}', values: '1x60'}
      - {series: 'moorage_finding{namespace="storage", moorage_io_cluster="main", reason="DisksFull", runbook="MoorageDiskFull", severity="critical"}', values: '1x60'}
      - {series: 'moorage_disk_full{namespace="storage", moorage_io_cluster="main"}', values: '1x60'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 40m
        exp_samples:
          - {labels: 'ALERTS{alertname="MoorageCriticalFinding", alertstate="firing", severity="critical", namespace="storage", moorage_io_cluster="main", resource="Volume/a", reason="VolumeFull", runbook="VolumeFull"}', value: 1}
          - {labels: 'ALERTS{alertname="MoorageFinding", alertstate="firing", severity="warning", namespace="storage", moorage_io_cluster="main", resource="Snapshot/b", reason="StateLost", runbook="MoorageFinding"}', value: 1}
          - {labels: 'ALERTS{alertname="MoorageDiskFull", alertstate="firing", severity="critical", namespace="storage", moorage_io_cluster="main"}', value: 1}
  - name: a resource without a cluster alerts, unless another cluster reports it
    interval: 1m
    input_series:
      - {series: 'moorage_resources_without_cluster{pod="x"}', values: '1x80'}
      - {series: 'moorage_resources_without_cluster{pod="y"}', values: '1x80'}
      - {series: 'moorage_finding{namespace="storage", resource="Volume/a", reason="ClusterNotFound"}', values: '1x40 stale'}
    promql_expr_test:
      - expr: ALERTS{alertname="MoorageClusterNotFound"}
        eval_time: 40m
        exp_samples: []
      - expr: ALERTS{alertname="MoorageClusterNotFound"}
        eval_time: 80m
        exp_samples:
          - {labels: 'ALERTS{alertname="MoorageClusterNotFound", alertstate="firing", severity="warning"}', value: 1}
  - name: an alert hides no finding of another cluster or volume
    interval: 1m
    input_series:
      - {series: 'moorage_disk_full{namespace="storage", moorage_io_cluster="main"}', values: '1x60'}
      - {series: 'moorage_finding{namespace="storage", moorage_io_cluster="other", resource="StorageCluster/other", runbook="MoorageDiskFull", severity="critical"}', values: '1x60'}
      - {series: 'moorage_replication_healthy{namespace="storage", volume="a"}', values: '0x60'}
      - {series: 'moorage_finding{namespace="storage", moorage_io_cluster="main", resource="Volume/a", runbook="MoorageReplicationUnhealthy", severity="warning"}', values: '1x60'}
      - {series: 'moorage_finding{namespace="storage", moorage_io_cluster="main", resource="Volume/b", runbook="MoorageReplicationUnhealthy", severity="warning"}', values: '1x60'}
    promql_expr_test:
      - expr: count by (resource) (ALERTS{alertstate="firing", resource!=""})
        eval_time: 40m
        exp_samples:
          - {labels: '{resource="StorageCluster/other"}', value: 1}
          - {labels: '{resource="Volume/b"}', value: 1}
  - name: all pods are gone for hours, and an API server returns
    interval: 1m
    input_series:
      - {series: 'up{job="moorage", namespace="moorage-system"}', values: '1x5 stale'}
      - {series: 'moorage_cluster_last_round_seconds{namespace="storage", moorage_io_cluster="main"}', values: '0+60x5 stale'}
      - {series: 'up{namespace="storage", moorage_io_cluster="main", app_kubernetes_io_component="api-server"}', values: '1x5 stale _x180 1x20'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 9m
        exp_samples:
          - {labels: 'ALERTS{alertname="MoorageClusterSilent", alertstate="firing", severity="critical", namespace="storage", moorage_io_cluster="main"}', value: 1}
      - expr: ALERTS{alertstate="firing"}
        eval_time: 3h
        exp_samples:
          - {labels: 'ALERTS{alertname="MoorageClusterSilent", alertstate="firing", severity="critical", namespace="storage", moorage_io_cluster="main"}', value: 1}
          - {labels: 'ALERTS{alertname="MoorageOperatorAbsent", alertstate="firing", severity="warning"}', value: 1}
      - expr: ALERTS{alertstate="firing"}
        eval_time: 190m
        exp_samples:
          - {labels: 'ALERTS{alertname="MoorageOperatorAbsent", alertstate="firing", severity="warning"}', value: 1}
  - name: a deleted cluster is silent, also when the operator stops later
    interval: 1m
    input_series:
      - {series: 'up{job="moorage", namespace="moorage-system"}', values: '1x90 stale'}
      - {series: 'moorage_cluster_last_round_seconds{namespace="storage", moorage_io_cluster="main"}', values: '0+60x5 stale'}
      - {series: 'up{namespace="storage", moorage_io_cluster="main", app_kubernetes_io_component="api-server"}', values: '1x5 stale'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 100m
        exp_samples: []
  - name: a ready cluster whose API servers are not scraped
    interval: 1m
    input_series:
      - {series: 'up{job="moorage", namespace="moorage-system"}', values: '1x60'}
      - {series: 'up{namespace="storage", moorage_io_cluster="main", app_kubernetes_io_component="api-server"}', values: '0x60'}
      - {series: 'moorage_cluster_condition{namespace="storage", moorage_io_cluster="main", condition="Ready"}', values: '1x60'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 40m
        exp_samples:
          - {labels: 'ALERTS{alertname="MoorageFindingsAbsent", alertstate="firing", severity="warning", namespace="storage", moorage_io_cluster="main"}', value: 1}
