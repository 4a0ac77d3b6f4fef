# Alert rules for Prometheus. The thresholds are a start; adapt them to your load.
groups:
  - name: casty
    rules:
      # Service discovery drops dead targets with their series `up`, so this compares with the last day.
      # The terms: a job has lost all members, though clients may run; it has lost all programs;
      # no job has a program.
      - alert: CastyAllNodesDown
        expr: >-
          (group by (cluster, namespace, job) (last_over_time(casty_cluster_has_leader[1d]))
            unless group by (cluster, namespace, job) (casty_cluster_has_leader))
          or
          (group by (cluster, namespace, job) (last_over_time(casty_actors_started_total[1d]))
            unless group by (cluster, namespace, job) (casty_actors_started_total))
          or on () absent(casty_actors_started_total)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus reaches no node{{ with $labels.job }} of the job {{ . }}{{ end }}."

      - alert: CastyNodeDown
        expr: >-
          up == 0 and on (cluster, namespace, job, instance) last_over_time(casty_actors_started_total[1d])
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus does not reach the node {{ $labels.instance }}."

      - alert: CastyWorkerBlocked
        expr: >-
          casty_worker_delay_seconds > 5
        for: 0m
        labels: {severity: critical}
        annotations:
          summary: "A handler has blocked worker {{ $labels.worker }} for more than 5 s. casty top names the actor."

      - alert: CastyMailboxesGrow
        expr: casty_messages_waiting > 10000 and deriv(casty_messages_waiting[5m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "More than 10,000 messages wait, and their number grows."

      - alert: CastyActorsFail
        expr: >-
          sum without (message) (rate(casty_actor_failures_total[5m])) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Actors keep failing. The view Losses has the errors."

      - alert: CastyAsksFail
        expr: >-
          sum without (code) (rate(casty_ask_failures_total[5m])) > 0.01 * rate(casty_asks_total[5m])
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "More than 1 % of the asks fail."

      # All other error statuses are mistakes of callers, or rejections by entities.
      - alert: CastyGatewayFails
        expr: >-
          sum without (status) (rate(casty_http_responses_total{status=~"50[034]"}[5m]))
          > 0.01 * sum without (status) (rate(casty_http_responses_total[5m]))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The HTTP gateway of {{ $labels.instance }} fails more than 1 % of its requests. See its log, and casty top."

      - alert: CastyJournalSlow
        expr: >-
          histogram_quantile(0.99, sum without (operation) (rate(casty_journal_seconds_bucket[5m]))) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The journal {{ $labels.journal }} takes more than 1 s for 1 % of its operations."

      # One failure sets the gauge for 40 s, so `for` must be longer.
      - alert: CastyJournalDown
        expr: >-
          casty_journal_failing > 0 unless rate(casty_journal_events_total[2m]) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The journal {{ $labels.journal }} has not worked for a minute. See casty top."

      - alert: CastyJournalFails
        expr: >-
          rate(casty_journal_failures_total[5m]) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Operations of the journal {{ $labels.journal }} fail."

      - alert: CastyNoLeader
        expr: >-
          casty_cluster_has_leader == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The node knows no leader. casty cluster members gives the reason."

      - alert: CastyMemberUnreachable
        expr: >-
          casty_cluster_unreachable_members > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Members are unreachable, and the cluster has not removed them."

      - alert: CastyMemberMissing
        expr: >-
          max by (cluster, namespace, job) (casty_cluster_missing_members) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Members have failed, and have neither returned nor been replaced."

      - alert: CastyClusterWaits
        expr: >-
          casty_cluster_waiting{reason!="disk_full", reason!="disk_error"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The node waits: {{ $labels.reason }}. See casty cluster members."

      - alert: CastyDiskFull
        expr: >-
          casty_cluster_waiting{reason="disk_full"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of data_dir is full, so the node does not vote or lead."

      - alert: CastyDiskFails
        expr: >-
          casty_cluster_waiting{reason="disk_error"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of data_dir fails, so the node does not vote or lead."

      - alert: CastyTypeUnusable
        expr: >-
          casty_type_usable == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The node reaches no shard of {{ $labels.entity_type }}. See casty top."

      - alert: CastyShardsWithoutOwner
        expr: >-
          casty_shards_without_owner > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Shards of {{ $labels.entity_type }} have no owner."

      - alert: CastyShardsWait
        expr: >-
          casty_replication_shards_waiting > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Replicated shards of {{ $labels.entity_type }} cannot serve. See casty cluster shards."

      - alert: CastyTooFewCopies
        expr: >-
          casty_replication_copies_in_sync_min < casty_replication_copies_wanted
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Shards of {{ $labels.entity_type }} have fewer copies in sync than configured."

      - alert: CastyReplicaLags
        expr: >-
          casty_replication_lagging_copies > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A replica of {{ $labels.entity_type }} does not catch up."

      # A repair can end between two scrapes, so the counter has an alert of its own.
      - alert: CastyCopyWasRepaired
        expr: >-
          rate(casty_replication_repaired_copies_total[5m]) > 0
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "A damaged copy of {{ $labels.entity_type }} was replaced. Check the disk of {{ $labels.instance }}."

      - alert: CastyCopyIsDamaged
        expr: >-
          casty_replication_damaged_copies > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "A damaged copy of {{ $labels.entity_type }} is not repaired. See casty cluster members."

      - alert: CastyClockIsWrong
        expr: >-
          max by (cluster, namespace, job) (casty_cluster_wrong_clocks) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The wall clock of a member differs from the others. casty cluster members names it."

      - alert: CastyRemindersLate
        expr: >-
          casty_entities_late > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Reminders or deliveries of {{ $labels.entity_type }} are late. See casty top."

      - alert: CastyDeliveriesPileUp
        expr: >-
          casty_deliveries_open > 1000
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "More than 1,000 messages wait in the outboxes of {{ $labels.entity_type }}."

      - alert: CastyPoisonMessages
        expr: >-
          casty_poison_messages > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Reminders or deliveries of {{ $labels.entity_type }} cannot be handled. The log has the reason."

      - alert: CastyWakeListFails
        expr: >-
          casty_wake_lists_failing > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A wake list of {{ $labels.entity_type }} cannot be read or written, so reminders and deliveries wait."

      - alert: CastyKeysFillMemory
        expr: >-
          sum without (entity_type) (casty_idempotency_key_bytes) >= 0.25 * casty_memory_limit_bytes
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Idempotency keys take over a quarter of the memory of {{ $labels.instance }}. Lower keep_keys_for, or add memory or nodes."

      - alert: CastySnapshotsAreStale
        expr: >-
          casty_stale_snapshots > 0
        for: 0m
        labels: {severity: critical}
        annotations:
          summary: "Snapshots of {{ $labels.entity_type }} cannot be checked or replaced. The log has the reason."

      - alert: CastyReplaysTakeLong
        expr: >-
          casty_long_replays > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Requests to {{ $labels.entity_type }} have waited for long replays for 10 minutes. With replays_in_background, its entities would serve their former states."

      - alert: CastyCallIsOld
        expr: >-
          casty_call_oldest_seconds > 300
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A call {{ $labels.call }} of {{ $labels.entity_type }} has been open for over 5 minutes. casty top names its entity."

      # A call with a short time limit never becomes old.
      - alert: CastyCallsUnanswered
        expr: >-
          rate(casty_calls_unanswered_total[5m]) > 0
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "Calls {{ $labels.call }} of {{ $labels.entity_type }} have reached their time limit. The log has the reason."

      # The node chooses the threshold, because it depends on the lifetime of the certificate.
      - alert: CastyCertificateExpires
        expr: >-
          casty_certificate_renewal_due > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.certificate }} certificate of {{ $labels.instance }} must be renewed. casty top shows the time that is left."

      - alert: CastyCertificateExpired
        expr: >-
          casty_certificate_expiry_seconds <= 0
        for: 0m
        labels: {severity: critical}
        annotations:
          summary: "The {{ $labels.certificate }} certificate of {{ $labels.instance }} has expired, so new connections fail. Renew it without a restart."

      - alert: CastyDataOperationsPileUp
        expr: >-
          casty_data_operations_open > 50000
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Operations on the distributed data {{ $labels.data }} approach their limit of 65,536."

      - alert: CastyQueueIsOld
        expr: >-
          casty_data_queue_age_seconds > 600
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "An element of the queue {{ $labels.name }} has waited for over 10 minutes. See casty cluster data."
