# Alerts as a rule file of Prometheus. The chart makes a PrometheusRule of it (prometheusRule.enabled), with the release's name and
# namespace in place of "moorage" and "moorage-system". rules-test.yaml tests it: promtool test rules rules-test.yaml
#
# critical: requests fail or will fail soon; respond now. warning: respond within the next working day.
groups:
  - name: moorage-availability
    rules:
      - alert: MoorageGroupWithoutLeader
        expr: min by (namespace, moorage_io_cluster, group) (moorage_group_has_leader) == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#mooragegroupwithoutleader
          summary: Group {{ $labels.group }} of {{ $labels.namespace }}/{{ $labels.moorage_io_cluster }} has no leader.
          description: Volumes in it refuse writes with 503, and files with data in it cannot be read completely.
      - alert: MoorageVolumeLocked
        expr: max by (namespace, moorage_io_cluster) (moorage_replicas_locked) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#mooragevolumelocked
          summary: "An encrypted volume of {{ $labels.namespace }}/{{ $labels.moorage_io_cluster }} waits for its key."
          description: Its locked replicas serve no requests. Their data is intact.
      - alert: MoorageKeyUnavailable
        expr: max by (namespace, moorage_io_cluster) (moorage_replicas_key_problems) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#mooragekeyunavailable
          summary: "The wrapping key of an encrypted volume of {{ $labels.namespace }}/{{ $labels.moorage_io_cluster }} cannot be used."
          description: The volume works until all its replicas restart.
      - alert: MoorageClusterNotReady
        # Groups without a leader have an alert of their own.
        expr: >-
          min by (namespace, moorage_io_cluster) (moorage_cluster_condition{condition="Ready"}) == 0
          unless on (namespace, moorage_io_cluster) moorage_group_has_leader == 0
        for: 5m
        labels:
          severity: critical
        annotations:
          runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#moorageclusternotready
          summary: StorageCluster {{ $labels.namespace }}/{{ $labels.moorage_io_cluster }} is not ready.
          description: No API server answers, the cluster has not started, or files are lost. The message of the condition Ready says which.
      - alert: MoorageRequestsFail
        # 507 says that a disk or quota is full. Ten errors are the least, so that one failure among few requests is no alert.
        expr: >-
          (
            sum by (namespace, moorage_io_cluster) (rate(moorage_http_requests_seconds_count{status=~"5..", status!="507"}[5m]))
            / sum by (namespace, moorage_io_cluster) (rate(moorage_http_requests_seconds_count[5m])) > 0.05
            and sum by (namespace, moorage_io_cluster) (increase(moorage_http_requests_seconds_count{status=~"5..", status!="507"}[5m])) > 10
          ) or (
            sum by (namespace, moorage_io_cluster) (rate(moorage_s3_requests_seconds_count{status=~"5..", status!="507"}[5m]))
            / sum by (namespace, moorage_io_cluster) (rate(moorage_s3_requests_seconds_count[5m])) > 0.05
            and sum by (namespace, moorage_io_cluster) (increase(moorage_s3_requests_seconds_count{status=~"5..", status!="507"}[5m])) > 10
          )
        for: 10m
        labels:
          severity: critical
        annotations:
          runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#mooragerequestsfail
          summary: >-
            {{ $value | humanizePercentage }} of the requests to {{ $labels.namespace }}/{{ $labels.moorage_io_cluster }} fail.
          description: API servers answer with 5xx for reasons other than full disks.

  - name: moorage-data
    rules:
      - alert: MoorageReplicasLost
        # After spec.selfHealing.replaceAfter (10 minutes) they are rebuilt on other nodes, if there are any.
        expr: >-
          count by (namespace, moorage_io_cluster, pod) (
            max by (namespace, moorage_io_cluster, pod, group) (moorage_replica_state{state=~"Failed|Unreachable"}) == 1
          )
        for: 30m
        labels:
          severity: warning
        annotations:
          runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#mooragereplicaslost
          summary: "{{ $value }} replicas on {{ $labels.namespace }}/{{ $labels.pod }} are lost or damaged, and not rebuilt elsewhere."
          description: Everything works, but their groups tolerate one failure less.
      - alert: MoorageReplicaLags
        # A replica that is copying data catches up: its lag shrinks.
        expr: >-
          max by (namespace, moorage_io_cluster, pod, group) (moorage_replica_lag_entries) > 10000
          and max by (namespace, moorage_io_cluster, pod, group) (moorage_replica_lag_entries)
            >= max by (namespace, moorage_io_cluster, pod, group) (moorage_replica_lag_entries offset 30m)
        for: 30m
        labels:
          severity: warning
        annotations:
          runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#mooragereplicalags
          summary: A replica on {{ $labels.namespace }}/{{ $labels.pod }} is {{ $value }} log entries behind and does not catch up.
          description: Its group tolerates one failure less. Group {{ $labels.group }}.
      - alert: MoorageExtentsMissing
        expr: >-
          min_over_time(moorage_extents_missing[30m]) > 0
          and moorage_extents_missing >= moorage_extents_missing offset 30m
        for: 30m
        labels:
          severity: warning
        annotations:
          runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#moorageextentsmissing
          summary: "{{ $labels.namespace }}/{{ $labels.pod }} lacks {{ $value }} pieces of data and does not get them from other replicas."
          description: Files are served from the other replicas. A further failure may make some unreadable.
      - alert: MoorageDamagedData
        expr: increase(moorage_scrub_bad_total[6h]) > 0 or increase(moorage_extents_corrupt_total[6h]) > 0
        labels:
          severity: warning
        annotations:
          runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#mooragedamageddata
          summary: The disk of {{ $labels.namespace }}/{{ $labels.pod }} returned damaged data.
          description: No client received it, and it is repaired from another replica. The disk may be about to fail.
      - alert: MoorageScrubOverdue
        expr: moorage_scrub_unverified_age_seconds > 1.5 * (moorage_scrub_interval_seconds > 0)
        for: 1d
        labels:
          severity: warning
        annotations:
          runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#mooragescruboverdue
          summary: "{{ $labels.namespace }}/{{ $labels.pod }} has data that was not verified for {{ $value | humanizeDuration }}."
          description: Damage that nobody reads stays unnoticed, until the other copies are lost too.
      - alert: MoorageClockSkew
        expr: abs(moorage_clock_seconds - timestamp(moorage_clock_seconds)) > 60
        for: 5m
        labels:
          severity: warning
        annotations:
          runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#moorageclockskew
          summary: The clock of {{ $labels.namespace }}/{{ $labels.pod }} differs from that of Prometheus by {{ $value | humanizeDuration }}.
          description: Files get wrong times. While a clock is ahead, Object Lock can end early.

  - name: moorage-disks
    rules:
      - alert: MoorageDiskFull
        expr: moorage_disk_full == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#mooragediskfull
          summary: The disk of {{ $labels.namespace }}/{{ $labels.pod }} is full.
          description: Writes fail with 507, unless other nodes take them. Reads and deletes work.
      - alert: MoorageSpaceLow
        expr: max by (namespace, moorage_io_cluster, reason) (moorage_cluster_condition{condition="SpaceLow"}) == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#mooragespacelow
          summary: "StorageCluster {{ $labels.namespace }}/{{ $labels.moorage_io_cluster }} is low on disk space: {{ $labels.reason }}."
          description: The condition SpaceLow has the numbers, and says what to do.
      - alert: MoorageDiskFillsUp
        # The value is the time until the disk is full, at the average rate of the last day.
        expr: >-
          (moorage_disk_free_bytes / - deriv(moorage_disk_free_bytes[1d]) > 0) < 96 * 3600
          and moorage_disk_free_bytes < 0.5 * moorage_disk_capacity_bytes
          and moorage_disk_full == 0
        for: 1h
        labels:
          severity: warning
        annotations:
          runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#mooragediskfillsup
          summary: The disk of {{ $labels.namespace }}/{{ $labels.pod }} is full in {{ $value | humanizeDuration }}, at the rate of the last day.
          description: Then writes fail with 507.

  - name: moorage-operation
    rules:
      - alert: MoorageCertificateExpires
        # The operator renews after two thirds of the lifetime.
        expr: moorage_certificate_expiry_seconds < moorage_certificate_lifetime_seconds / 6
        for: 10m
        labels:
          severity: warning
        annotations:
          runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#mooragecertificateexpires
          summary: >-
            Certificate {{ $labels.certificate }} of {{ $labels.namespace }}/{{ $labels.moorage_io_cluster }} was not renewed and expires in
            {{ $value | humanizeDuration }}.
          description: Afterwards clients or storage nodes refuse to connect.
      - alert: MoorageCertificateExpiresSoon
        expr: moorage_certificate_expiry_seconds < moorage_certificate_lifetime_seconds / 30
        for: 1m
        labels:
          severity: critical
        annotations:
          runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#mooragecertificateexpires
          summary: >-
            Certificate {{ $labels.certificate }} of {{ $labels.namespace }}/{{ $labels.moorage_io_cluster }} expires in
            {{ $value | humanizeDuration }}.
          description: Afterwards clients or storage nodes refuse to connect.
      - alert: MoorageUpdateStuck
        expr: count by (namespace, moorage_io_cluster) (moorage_cluster_condition{condition="Progressing", reason="UpdateStuck"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#moorageupdatestuck
          summary: The update of {{ $labels.namespace }}/{{ $labels.moorage_io_cluster }} is stuck.
          description: A restarted storage node does not recover. The others keep running, and other clusters wait with their update.
      - alert: MoorageClusterDegraded
        # These reasons have alerts of their own.
        expr: >-
          max by (namespace, moorage_io_cluster, reason) (
            moorage_cluster_condition{condition="Degraded", reason!~"ReplicasNotReady|NodesSilent|DisksFull|CertificateExpires|MoverNotRunning"}
          ) == 1
        for: 30m
        labels:
          severity: warning
        annotations:
          runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#moorageclusterdegraded
          summary: "StorageCluster {{ $labels.namespace }}/{{ $labels.moorage_io_cluster }} differs from its spec: {{ $labels.reason }}."
          description: The operator cannot resolve this itself. The condition Degraded says what to do.
      - alert: MoorageBackupOverdue
        expr: max by (namespace, schedule) (moorage_backup_overdue_seconds) > 6 * 3600
        labels:
          severity: warning
        annotations:
          runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#mooragebackupoverdue
          summary: >-
            ScheduledBackup {{ $labels.namespace }}/{{ $labels.schedule }} has made no complete backup for {{ $value | humanizeDuration }}.
          description: Losing the cluster now would lose all writes after the last backup.
      - alert: MoorageBackupDegraded
        expr: max by (namespace, schedule) (moorage_backup_degraded) == 1
        for: 30m
        labels:
          severity: warning
        annotations:
          runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#mooragebackupdegraded
          summary: ScheduledBackup {{ $labels.namespace }}/{{ $labels.schedule }} has failed, or its repository is damaged.
          description: Its condition Degraded says what is wrong.
      - alert: MoorageColdStoreFailing
        expr: min by (namespace, cluster, store) (moorage_cold_store_healthy) == 0
        for: 10m
        labels:
          severity: critical
        annotations:
          runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#mooragecoldstorefailing
          summary: Cold store {{ $labels.store }} of {{ $labels.namespace }}/{{ $labels.cluster }} fails.
          description: Cold data may be unreadable. status.coldStores of the StorageCluster says what is wrong.
      - alert: MoorageReplicationBehind
        # An idle volume gets a checkpoint every minute, so this also fires at a standby whose primary is gone.
        expr: time() - max by (namespace, volume) (moorage_replication_checkpoint_seconds) > 600
        for: 5m
        labels:
          severity: warning
        annotations:
          runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#mooragereplicationbehind
          summary: >-
            The copy of Volume {{ $labels.namespace }}/{{ $labels.volume }} at its second site is {{ $value | humanizeDuration }} old.
          description: Losing the primary now would lose all writes after the last checkpoint.
      - alert: MoorageWritesWillStop
        # At the latest scrape, more than half of replicateTo.maxLag had passed since the checkpoint.
        expr: >-
          max by (namespace, volume) (timestamp(moorage_replication_checkpoint_seconds))
          > max by (namespace, volume) (moorage_replication_checkpoint_seconds + moorage_replication_writable_until_seconds) / 2
        for: 1m
        labels:
          severity: critical
        annotations:
          runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#mooragewriteswillstop
          summary: Volume {{ $labels.namespace }}/{{ $labels.volume }} is read-only, or will be soon, because its second site is behind.
          description: Its status.replication.writableUntil says when writes stop.
      - alert: MoorageReplicationUnhealthy
        expr: max by (namespace, volume) (moorage_replication_healthy) == 0
        for: 30m
        labels:
          severity: warning
        annotations:
          runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#mooragereplicationunhealthy
          summary: Volume {{ $labels.namespace }}/{{ $labels.volume }} is not fully replicated.
          description: Its condition Replicating says what is wrong.
      - alert: MoorageJobKeepsFailing
        expr: max by (namespace, moorage_io_cluster, kind) (moorage_job_failing_seconds) > 900
        labels:
          severity: warning
        annotations:
          runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#mooragejobkeepsfailing
          summary: >-
            A {{ $labels.kind }} job of {{ $labels.namespace }}/{{ $labels.moorage_io_cluster }} has failed for {{ $value | humanizeDuration }}.
          description: The mover keeps trying. The command "moorage jobs" shows the error.
      - alert: MoorageMoverDown
        # A pod that cannot be scheduled has no series "up", so the storage nodes tell which clusters exist. The average also catches a
        # mover that answers briefly between its crashes.
        expr: >-
          max by (namespace, moorage_io_cluster) (up{app_kubernetes_io_component="storage-node", moorage_io_cluster!=""}) == 1
          unless on (namespace, moorage_io_cluster) avg_over_time(up{app_kubernetes_io_component="mover"}[10m]) > 0.5
        for: 5m
        labels:
          severity: warning
        annotations:
          runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#mooragemoverdown
          summary: The mover of {{ $labels.namespace }}/{{ $labels.moorage_io_cluster }} is down.
          description: Nothing is backed up, restored, replicated or moved.
      - alert: MoorageOperatorAbsent
        expr: absent(up{job="moorage", namespace="moorage-system"} == 1)
        for: 15m
        labels:
          severity: warning
        annotations:
          runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#moorageoperatorabsent
          summary: No Moorage operator is running.
          description: Nothing heals, scales or is updated.
      - alert: MoorageClusterNotReconciled
        # The operator looks at each cluster every 10 seconds.
        expr: time() - max by (namespace, moorage_io_cluster) (moorage_cluster_last_round_seconds) > 600
        for: 5m
        labels:
          severity: warning
        annotations:
          runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#moorageclusternotreconciled
          summary: >-
            The operator has not looked after {{ $labels.namespace }}/{{ $labels.moorage_io_cluster }} for {{ $value | humanizeDuration }}.
          description: Nothing heals, scales or is updated in this cluster.
      - alert: MoorageReconcilesFail
        # Single failures are retried, and have no consequences.
        expr: sum by (namespace, kind) (increase(operator_sdk_reconciliations_failed_total[15m])) > 10
        for: 30m
        labels:
          severity: warning
        annotations:
          runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#mooragereconcilesfail
          summary: The operator keeps failing to reconcile a {{ $labels.kind }}.
          description: Its log names the resource and the cause.
  - name: moorage-mounts
    rules:
      - alert: MoorageMountCallsHang
        expr: max by (node, volume) (moorage_mount_oldest_call_seconds) > 60
        for: 2m
        labels:
          severity: critical
        annotations:
          runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#mooragemountcallshang
          summary: A call to the mount of {{ $labels.volume }} on {{ $labels.node }} has waited for {{ $value | humanizeDuration }}.
          description: The program that made it hangs. The mount daemon's log says what it waits for.
      - alert: MoorageMountWritesNotSent
        expr: max by (node, volume) (moorage_mount_unsent_age_seconds) > 120
        for: 2m
        labels:
          severity: critical
        annotations:
          runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#mooragemountwritesnotsent
          summary: Writes to {{ $labels.volume }} on {{ $labels.node }} have not reached the cluster for {{ $value | humanizeDuration }}.
          description: They exist only on that machine. Do not drain or restart it.
      - alert: MoorageMountLostWrites
        # increase() does not see the first value of a series, which a new mount or a new daemon begins.
        expr: >-
          max by (node, volume) (increase(moorage_mount_lost_bytes_total[1h]) > 0
          or moorage_mount_lost_bytes_total > 0 unless moorage_mount_lost_bytes_total offset 1h)
        labels:
          severity: critical
        annotations:
          runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#mooragemountlostwrites
          summary: The mount of {{ $labels.volume }} on {{ $labels.node }} has dropped writes.
          description: Programs got an error from write, fsync or close. The mount daemon's log has the cause.
      - alert: MoorageMountLeaseNotRenewed
        # A lease lasts 90 s, and is renewed every 10 s.
        expr: min by (node, volume) (moorage_mount_lease_remaining_seconds) < 45
        labels:
          severity: warning
        annotations:
          runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#mooragemountleasenotrenewed
          summary: The mount of {{ $labels.volume }} on {{ $labels.node }} cannot renew its lease.
          description: When the lease ends, other writers can take the locks and the directory of the mount. Its unsent writes then give errors.
      - alert: MoorageMountLeaseLost
        expr: >-
          max by (node, volume) (increase(moorage_mount_lease_losses_total[1h]) > 0
          or moorage_mount_lease_losses_total > 0 unless moorage_mount_lease_losses_total offset 1h)
        labels:
          severity: warning
        annotations:
          runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#mooragemountleaselost
          summary: The mount of {{ $labels.volume }} on {{ $labels.node }} has lost its lease.
          description: Its locks were released. Programs that held one get errors until they open the file again.
      - alert: MoorageMountErrors
        # Other errors, such as ENOENT, are ordinary answers.
        expr: sum by (node, volume) (rate(moorage_mount_errors_total{errno="EIO"}[5m])) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#mooragemounterrors
          summary: Calls to the mount of {{ $labels.volume }} on {{ $labels.node }} keep failing with EIO.
          description: The mount daemon's log has the cause.
      - alert: MoorageMountDaemonDown
        # During an update a machine has two pods, of which one is enough.
        expr: max by (node) (up{app_kubernetes_io_component="csi-daemon"}) == 0
        for: 5m
        labels:
          severity: critical
        annotations:
          runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#mooragemountdaemondown
          summary: The mount daemon on {{ $labels.node }} does not answer.
          description: If it is down, all calls to the mounts of that machine wait.

  # Every finding raises one of the first two alerts, unless the more exact alert that its label runbook names is active for the same
  # cluster or resource.
  - name: moorage-findings
    rules:
      - alert: MoorageCriticalFinding
        expr: >-
          max by (namespace, moorage_io_cluster, resource, reason, runbook) (moorage_finding{severity="critical"})
          unless on (namespace, moorage_io_cluster, runbook) label_replace(
            ALERTS{alertname!="MoorageCriticalFinding", severity="critical", volume=""}
            or label_replace(ALERTS{alertname!="MoorageCriticalFinding", severity="critical", store!=""}, "moorage_io_cluster", "$1", "cluster", "(.*)"),
            "runbook", "$1", "alertname", "(.*)"
          )
          unless on (namespace, resource, runbook) label_replace(
            label_replace(ALERTS{alertname!="MoorageCriticalFinding", severity="critical", volume!=""}, "resource", "Volume/$1", "volume", "(.*)"),
            "runbook", "$1", "alertname", "(.*)"
          )
        for: 5m
        labels:
          severity: critical
        annotations:
          runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#{{ $labels.runbook | toLower }}
          summary: "{{ $labels.resource }} of {{ $labels.namespace }}/{{ $labels.moorage_io_cluster }} has the finding {{ $labels.reason }}."
          description: The command "moorage status" and the console say what is wrong, and what to do.
      - alert: MoorageFinding
        expr: >-
          max by (namespace, moorage_io_cluster, resource, reason, runbook) (moorage_finding{severity="warning"})
          unless on (namespace, moorage_io_cluster, runbook) label_replace(
            ALERTS{alertname!="MoorageFinding", severity="warning", volume="", schedule=""},
            "runbook", "$1", "alertname", "(.*)"
          )
          unless on (namespace, resource, runbook) label_replace(
            label_replace(ALERTS{alertname!="MoorageFinding", severity="warning", volume!=""}, "resource", "Volume/$1", "volume", "(.*)")
            or label_replace(ALERTS{alertname!="MoorageFinding", severity="warning", schedule!=""}, "resource", "ScheduledBackup/$1", "schedule", "(.*)"),
            "runbook", "$1", "alertname", "(.*)"
          )
        for: 30m
        labels:
          severity: warning
        annotations:
          runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#{{ $labels.runbook | toLower }}
          summary: "{{ $labels.resource }} of {{ $labels.namespace }}/{{ $labels.moorage_io_cluster }} has the finding {{ $labels.reason }}."
          description: The command "moorage status" and the console say what is wrong, and what to do.
      - alert: MoorageClusterSilent
        # Pods that are gone have no series, and only an operator can tell a deleted cluster from a lost one. So without an operator, the
        # clusters of the last hour count, and the alert keeps itself active.
        expr: >-
          (
            group by (namespace, moorage_io_cluster) (
              max_over_time(moorage_cluster_last_round_seconds[1h]) or max_over_time(ALERTS{alertname="MoorageClusterSilent", alertstate="firing"}[1h])
            ) unless on () up{job="moorage", namespace="moorage-system"} == 1
            or group by (namespace, moorage_io_cluster) (up{app_kubernetes_io_component="api-server", moorage_io_cluster!=""})
          )
          unless on (namespace, moorage_io_cluster) (up{app_kubernetes_io_component="api-server"} == 1 or moorage_cluster_condition)
        for: 2m
        labels:
          severity: critical
        annotations:
          runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#moorageclustersilent
          summary: Neither an API server nor the operator reports on {{ $labels.namespace }}/{{ $labels.moorage_io_cluster }}.
          description: The cluster probably serves no requests.
      - alert: MoorageFindingsAbsent
        expr: >-
          max by (namespace, moorage_io_cluster) (moorage_cluster_condition{condition="Ready"}) == 1
          unless on (namespace, moorage_io_cluster) moorage_findings
        for: 30m
        labels:
          severity: warning
        annotations:
          runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#stateunknown
          summary: Prometheus gets no findings from the API servers of {{ $labels.namespace }}/{{ $labels.moorage_io_cluster }}.
          description: Troubles such as a full volume raise no alert.
      - alert: MoorageClusterNotFound
        # In a namespace with another cluster, these resources are findings of that cluster.
        expr: >-
          max(moorage_resources_without_cluster)
          - (count(group by (namespace, resource) (moorage_finding{reason="ClusterNotFound"})) or vector(0)) > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          runbook_url: https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md#moorageclusternotfound
          summary: Resources name a StorageCluster that does not exist in their namespace.
          description: These Volumes, Snapshots or StorageUsers cannot be used.
