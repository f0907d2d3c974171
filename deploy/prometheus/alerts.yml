# Alerts for Prometheus. The annotations meaning and action are Markdown without templates. They also make the tables of
# docs/operate/monitoring.md, "Alerts": go test ./cmd/internal/e2e -run DocumentedAlerts -update.
#
# A fault fires one critical alert, without Alertmanager's inhibition. The rule for a cause comes
# before the rules for its consequences and waits less, and those rules exclude what it explains.
# So keep all rules in one group, in this order. A join with kamaitachi:target adds the labels
# cluster and cluster_id, which keep the clusters of one Prometheus apart.
groups:
  - name: kamaitachi
    interval: 15s # so that the alerts on delays fire within two minutes
    rules:
      # kamaitachi_info of each process that knows its cluster. Prometheus adds the prefix exported_ to a
      # label that the target has too. So cluster is the target's label, or else the cluster's ID.
      - record: kamaitachi:info
        expr: |-
          max by (job, instance, cluster, cluster_id, role, master) (
            label_replace(label_replace(label_replace(
              kamaitachi_info{exported_cluster!=""} or (kamaitachi_info{cluster!=""} unless on (job, instance, cluster) up),
            "cluster_id", "$1", "cluster", "(.+)"), "cluster_id", "$1", "exported_cluster", "(.+)"), "role", "$1", "exported_role", "(.+)")
          )
      # One series for each target, with its cluster and its kind: member, standalone, gateway or feeder.
      # A target that is down keeps its last series. One that has never responded has no kind.
      - record: kamaitachi:target
        expr: |-
          topk by (job, instance) (1, group by (job, instance, cluster, cluster_id, kind) (
            label_replace(label_replace(kamaitachi:info, "kind", "$1", "role", "(.+)"), "kind", "member", "role", "master|slave")
            or on (job, instance) label_replace(kamaitachi_feeder_lag_seconds or up{job="kamaitachi-feeder"}, "kind", "feeder", "", "")
            or on (job, instance) (kamaitachi:target{kind!=""} and on (job, instance) up)
            or on (job, instance) label_replace(label_replace(up{job="kamaitachi"} or kamaitachi_info, "kind", "", "", ""),
              "cluster_id", "$1", "cluster", "(.+)")
          ))

      # How far each clock is ahead of that of Prometheus. A slow response does not count.
      - record: kamaitachi:clock_offset_seconds
        expr: |-
          label_replace(label_replace(
            max by (job, instance) (
              clamp_min(kamaitachi_time_seconds - timestamp(kamaitachi_time_seconds) - scrape_duration_seconds, 0)
              + clamp_max(kamaitachi_time_seconds - timestamp(kamaitachi_time_seconds), 0)
            ) * on (job, instance) group_left (cluster, cluster_id) kamaitachi:target,
          "host", "$1", "instance", "(.+)"), "host", "$1", "instance", "(.+):[0-9]+")
      - record: kamaitachi:host_clock_offset_seconds
        expr: quantile by (host) (0.5, kamaitachi:clock_offset_seconds)
      # The offset on which most hosts, and at least two, agree. It is near 0 unless the clock of Prometheus is wrong.
      - record: kamaitachi:common_clock_offset_seconds
        expr: |-
          quantile(0.5, kamaitachi:host_clock_offset_seconds)
          and count(abs(kamaitachi:host_clock_offset_seconds - scalar(quantile(0.5, kamaitachi:host_clock_offset_seconds))) <= 5)
            > clamp_min(count(kamaitachi:host_clock_offset_seconds) / 2, 1)
          or vector(0)
      - record: kamaitachi:clock_error_seconds
        expr: abs(kamaitachi:clock_offset_seconds - scalar(kamaitachi:common_clock_offset_seconds)) > 5
      # One alert for a host and a cluster. A feeder may lack the label cluster, so a node of its host stands for it.
      # A host that agrees with Prometheus is left to the next rule, since Prometheus may run on it.
      - alert: KamaitachiClockWrong
        expr: |-
          max by (host, cluster) (kamaitachi:clock_error_seconds{cluster!=""} and abs(kamaitachi:clock_offset_seconds) > 5)
          or on (host) max by (host) (kamaitachi:clock_error_seconds and abs(kamaitachi:clock_offset_seconds) > 5)
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "the clock of the host {{ $labels.host }} is wrong by {{ $value | humanizeDuration }}"
          description: >-
            Processes:{{ range printf "kamaitachi:clock_error_seconds{host=%q}" $labels.host | query | sortByLabel "instance" }}
            {{ .Labels.instance }}{{ end }}
          meaning: A host's clock is off by over 5 s, so nodes may report false delays or miss real delays.
          action: Run chrony or systemd-timesyncd on the host.
      - alert: KamaitachiClockWrong
        expr: abs(kamaitachi:common_clock_offset_seconds) > 5
        for: 30s
        labels: {severity: critical, host: prometheus}
        annotations:
          summary: "the clock of Prometheus differs from that of most hosts by {{ $value | humanizeDuration }}"
          meaning: The clock of Prometheus is off by over 5 s.
          action: Synchronize that clock.

      # A master that Prometheus cannot scrape counts while its slaves know it.
      - alert: KamaitachiNoMaster
        expr: |-
          group by (cluster, cluster_id) (
            kamaitachi:info{role="slave"} or count by (cluster, cluster_id) (kamaitachi:target{kind="member"}) > 1
          )
          unless on (cluster_id) (kamaitachi:info{role="master"} or kamaitachi:info{master!=""})
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "the cluster {{ $labels.cluster }} has no master and rejects writes: a majority of its nodes is down or cut off"
          meaning: No majority is connected. Writes fail; the remaining nodes serve reads.
          action: Run `kamaitachi status`. Start the missing nodes, or fix the network between the replication ports.
      # The next rules, up to KamaitachiCheckpointsFail, concern a cluster on JetStream.
      - record: kamaitachi:stream_unusable
        expr: |-
          (kamaitachi_stream_unusable unless kamaitachi_stream_full == 1)
          * on (job, instance) group_left (cluster, cluster_id) kamaitachi:target
      # If no node can use the stream, one alert without an instance stands for all of them.
      - alert: KamaitachiStreamUnusable
        expr: |-
          (kamaitachi:stream_unusable == 1 and on (cluster_id) kamaitachi:stream_unusable == 0)
          or min by (cluster, cluster_id) (kamaitachi:stream_unusable) == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ or $labels.instance (print `the cluster ` $labels.cluster) }} cannot use its log and rejects writes"
          meaning: JetStream is unreachable, lacks records or has unsafe settings. Writes fail; reads continue.
          action: >-
            `kamaitachi status` gives the cause.
      - alert: KamaitachiStreamFull
        expr: max by (cluster, cluster_id) (kamaitachi_stream_full * on (job, instance) group_left (cluster, cluster_id) kamaitachi:target) == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "the cluster {{ $labels.cluster }} rejects writes because the stream is full"
          meaning: The stream is full. Writes fail; reads continue.
          action: See [a full stream](docs/operate/shards.md#a-full-stream).
      - alert: KamaitachiStreamBehind
        expr: (kamaitachi_stream_lag_entries > 1000) * on (job, instance) group_left (cluster, cluster_id) kamaitachi:target
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is {{ $value }} records behind the log"
          meaning: A node applies the stream too slowly. At 30 s behind, it serves no queries.
          action: Check its CPU, its disk and its network to NATS.
      - alert: KamaitachiShardUnserved
        expr: max by (cluster, cluster_id) (kamaitachi_shard_min_readers * on (job, instance) group_left (cluster, cluster_id) kamaitachi:target) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "a shard of the cluster {{ $labels.cluster }} has no ready node, so requests that need it fail"
          meaning: A shard has no ready node.
          action: >-
            `kamaitachi status` names the shard. Start one of its nodes.
      - record: kamaitachi:target_shard
        expr: |-
          count_values by (job, instance) ("shard", kamaitachi_shard) * on (job, instance) group_left (cluster, cluster_id) kamaitachi:target
          or on (job, instance) (kamaitachi:target_shard and on (job, instance) up)
      - alert: KamaitachiCheckpointsFail
        expr: (kamaitachi_checkpoint_failing == 1) * on (job, instance) group_left (cluster, cluster_id) kamaitachi:target
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot save checkpoints or trim the log"
          meaning: Checkpoints fail, so the stream keeps growing.
          action: Read `checkpoint_error` in `/stats`.

      - record: kamaitachi:disk_low
        expr: kamaitachi_disk_low * on (job, instance) group_left (cluster, cluster_id) kamaitachi:target
      - alert: KamaitachiDiskFull
        expr: kamaitachi:disk_low == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} rejects writes because its disk is full"
          meaning: Free space is below the reserve.
          action: See [a full disk](docs/operate/recovery.md#a-full-disk).
      # Each of three hours must confirm the rate, so that one large import is no trend.
      - alert: KamaitachiDiskFillsUp
        expr: |-
          (
            kamaitachi_disk_free_bytes + 86400 * deriv(kamaitachi_disk_free_bytes[1h]) < kamaitachi_disk_reserve_bytes
            and kamaitachi_disk_free_bytes + 86400 * deriv(kamaitachi_disk_free_bytes[1h] offset 1h) < kamaitachi_disk_reserve_bytes
            and kamaitachi_disk_free_bytes + 86400 * deriv(kamaitachi_disk_free_bytes[1h] offset 2h) < kamaitachi_disk_reserve_bytes
          )
          * on (job, instance) group_left (cluster, cluster_id) kamaitachi:target
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "the disk of {{ $labels.instance }} will be full within a day"
          meaning: At the rate of each of the last three hours, the disk fills within a day.
          action: Enlarge it, or take a backup and delete old reports.
      - alert: KamaitachiDiskSlow
        expr: (kamaitachi_disk_slow == 1) * on (job, instance) group_left (cluster, cluster_id) kamaitachi:target
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "the disk of {{ $labels.instance }} syncs slowly"
          meaning: Syncs are slow.
          action: Look for other writers, or replace the disk.
      - alert: KamaitachiDataDamaged
        expr: (kamaitachi_data_damaged == 1) * on (job, instance) group_left (cluster, cluster_id) kamaitachi:target
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "files of {{ $labels.instance }} are damaged and have not been repaired"
          meaning: Store files have been damaged for five minutes.
          action: Read `damage` in `/stats`, see [damage](docs/operate/recovery.md#while-running), and replace the disk.
      - alert: KamaitachiRowsDiffer
        expr: (kamaitachi_rows_differ == 1) * on (job, instance) group_left (cluster, cluster_id) kamaitachi:target
        labels: {severity: critical}
        annotations:
          summary: "the rows of {{ $labels.instance }} differ from those of other nodes"
          meaning: A node's rows differ from those of other nodes.
          action: See [nodes that differ](docs/operate/recovery.md#nodes-that-differ), and report a bug.

      # The nodes that an alert on their cluster covers: all without a master, and those of a shard without a ready node.
      - record: kamaitachi:covered_node
        expr: |-
          kamaitachi:target{kind="member"} and on (cluster_id) ALERTS{alertname="KamaitachiNoMaster", alertstate="firing"}
          or on (job, instance) (
            kamaitachi:target_shard and on (cluster_id) ALERTS{alertname="KamaitachiShardUnserved", alertstate="firing"}
            unless on (cluster_id, shard) (kamaitachi:target_shard and on (job, instance) kamaitachi_ready == 1)
          )
      - alert: KamaitachiProcessDown
        expr: |-
          (up == 0) * on (job, instance) group_left (cluster, cluster_id) kamaitachi:target{kind!="feeder"}
          unless on (job, instance) kamaitachi:covered_node
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not respond at /metrics"
          meaning: A node or gateway does not serve `/metrics`.
          action: Read its log, and restart it.
      # A feeder may have a standby. If its feeds stop, KamaitachiFeedStopped fires.
      - alert: KamaitachiProcessDown
        expr: |-
          (up == 0) * on (job, instance) group_left (cluster, cluster_id) kamaitachi:target
          and on (job, instance) (kamaitachi:covered_node or kamaitachi:target{kind="feeder"})
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not respond at /metrics"
          meaning: A feeder is down. Or a node is down, and a critical alert already covers its cluster or shard.
          action: Read its log, and restart it.
      # Only the master hears from all nodes.
      - alert: KamaitachiMemberLost
        expr: |-
          (kamaitachi_raft_members - kamaitachi_raft_members_heard > 0)
          * on (job, instance) group_left (cluster, cluster_id) (kamaitachi:target and on (job, instance) kamaitachi:info{role="master"})
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has lost contact with {{ $value }} of the cluster's nodes"
          meaning: The master does not hear from a member.
          action: Restart the member, or [remove it](docs/operate/recovery.md#replace-or-remove-a-node).
      - alert: KamaitachiNodeBehind
        expr: (kamaitachi_raft_lag_entries > 1000) * on (job, instance) group_left (cluster, cluster_id) kamaitachi:target
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is {{ $value }} entries behind the master"
          meaning: A node applies writes more slowly than they arrive.
          action: Check its CPU and `disk_sync_seconds`. This is normal just after a start.
      # A gateway counts only while a node is current, or no node is scraped. Otherwise the nodes have the alert.
      - alert: KamaitachiNotCurrent
        expr: |-
          (kamaitachi_current == 0 or kamaitachi_gateway_current == 0) * on (job, instance) group_left (cluster, cluster_id) kamaitachi:target
          unless on (job, instance) (
            kamaitachi:covered_node
            or kamaitachi:stream_unusable == 1
            or ALERTS{alertname=~"Kamaitachi(DiskFull|DataDamaged|RowsDiffer)", alertstate="firing"}
            or (kamaitachi:target{kind="gateway"} and on (cluster_id) kamaitachi:target{kind=~"member|standalone"}
              unless on (cluster_id) (kamaitachi:target and on (job, instance) kamaitachi_current == 1))
          )
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} may serve old data"
          meaning: A node has lost its master or its stream, or is far behind; or a gateway reaches no current node.
          action: >-
            Run `kamaitachi status`, and check the network between the nodes. Clients [move to a current
            node](docs/reference/watches.md#delayed-data).

      # The clusters that reject all writes, which stops their feeds and makes their tables late.
      - record: kamaitachi:rejects_writes
        expr: |-
          group by (cluster_id) (
            ALERTS{alertname=~"Kamaitachi(NoMaster|StreamFull|StreamUnusable)", alertstate="firing", instance=""}
            or min by (cluster_id) (kamaitachi:disk_low and on (job, instance) kamaitachi:info{role!="slave"}) == 1
          )
      # A master, or a standalone node, puts its time on each write. If its clock is wrong, the other nodes
      # misjudge the age of changes.
      - record: kamaitachi:writer_with_wrong_clock
        expr: kamaitachi:clock_error_seconds and on (job, instance) kamaitachi:info{role=~"master|standalone"}
      # What the current nodes say of each feed. They also see a feeder that has died.
      - record: kamaitachi:feed_outage_size
        expr: |-
          kamaitachi_feed_outage_size * on (job, instance) group_left (cluster, cluster_id) kamaitachi:target
          unless on (job, instance) kamaitachi_current == 0
      # A wrong clock does not affect that metric. A feed may fail because it needs a shard that is down.
      - alert: KamaitachiFeedStopped
        expr: |-
          max by (cluster, cluster_id, feed) (kamaitachi:feed_outage_size) > 0
          unless on (cluster_id) kamaitachi:rejects_writes
          unless on (cluster_id, feed) (
            (kamaitachi_feed_failing == 1) * on (job, instance) group_left (cluster, cluster_id) kamaitachi:target
            and on (cluster_id) ALERTS{alertname="KamaitachiShardUnserved", alertstate="firing"}
          )
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "the feed {{ $labels.feed }}{{ if gt $value 1.0 }}, one of {{ $value }} that stopped together,{{ end }} is failing or lagging, or its feeder is not running"
          meaning: >-
            Clients see "Delayed", because a feeder has missed three heartbeats, a feed is failing or lagging, or its table was emptied.
          action: Run `kamaitachi feed status`. Start the feeder, fix the source, or drop the feed, whose replication slot keeps growing.
      # The tables that current nodes find late for another reason than a stopped feed.
      - record: kamaitachi:table_late
        expr: |-
          (kamaitachi_table_late == 1) * on (job, instance) group_left (cluster, cluster_id) kamaitachi:target
          unless on (job, instance) kamaitachi_current == 0
      - record: kamaitachi:table_late_since
        expr: (kamaitachi:table_late_since and kamaitachi:table_late) or kamaitachi:table_late * time()
      # A slave with a wrong clock is ignored. A master with one counts if the delay has lasted longer than the clock's
      # error, or the table has changed often in the last hour. Meanwhile a table that keeps changing is not late.
      - alert: KamaitachiTableDelayed
        expr: |-
          max by (cluster, cluster_id, table) (
            (kamaitachi:table_late unless on (job, instance) kamaitachi:clock_error_seconds)
            or time() - kamaitachi:table_late_since > on (job, instance) group_left kamaitachi:writer_with_wrong_clock
            or (kamaitachi:table_late and on (job, instance) kamaitachi:writer_with_wrong_clock
              and on (job, instance, table) changes(kamaitachi_table_updates_total[1h]) > 2)
          )
          unless on (cluster_id) kamaitachi:rejects_writes
          unless on (cluster_id, table) (
            (changes(kamaitachi_table_updates_total[5m]) > 0) * on (job, instance) group_left (cluster, cluster_id) kamaitachi:target
            and on (cluster_id) kamaitachi:writer_with_wrong_clock
          )
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "the table {{ $labels.table }} is delayed: expected data has not arrived; check its loader"
          meaning: Clients see "Delayed", because data that a [calendar](docs/reference/catalog.md#calendars) expects has not arrived, or a fed daily table is [overdue](docs/reference/feeds.md#a-loader-that-has-died).
          action: >-
            `kamaitachi status` says what is missing. Fix the program that writes the data, or add a missing holiday to the calendar.
      - alert: KamaitachiWatchesDelayed
        expr: |-
          (kamaitachi_stale_watch_queries > 0) * on (job, instance) group_left (cluster, cluster_id) kamaitachi:target
          unless on (job, instance) (kamaitachi_table_delayed == 1 or kamaitachi_current == 0 or kamaitachi_feed_outage_size > 0)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is late in evaluating watches"
          meaning: A node is late in evaluating watches, although its tables are current.
          action: Look for slow watched queries, and check the node's load.

      # The time is 0 until the first backup, so this also fires if there never was one. max ignores a node that has missed one.
      - alert: KamaitachiBackupOld
        expr: |-
          time() - max by (job, cluster, cluster_id) (
            kamaitachi_backup_timestamp_seconds * on (job, instance) group_left (cluster, cluster_id) kamaitachi:target
          ) > 26 * 3600
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "no backup of the cluster {{ $labels.cluster }} has been verified in the last 26 hours"
          meaning: No `backup -keep` has succeeded for 26 hours, or ever.
          action: Read its log, or [schedule it](docs/operate/backup.md).
      # min ignores a node that is behind.
      - alert: KamaitachiFeedBehind
        expr: |-
          min by (cluster, cluster_id, feed) (
            kamaitachi_feed_lag_seconds * on (job, instance) group_left (cluster, cluster_id) kamaitachi:target
          ) > 300
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "the feed {{ $labels.feed }} is {{ $value | humanizeDuration }} behind its source"
          meaning: A feed is over five minutes behind its source.
          action: Check the load of the feeder and the master, and [other causes](docs/operate/troubleshooting.md#a-feed-is-lagging).
      - alert: KamaitachiFeedSlotLarge
        expr: |-
          min by (cluster, cluster_id, feed) (
            kamaitachi_feed_slot_bytes * on (job, instance) group_left (cluster, cluster_id) kamaitachi:target
          ) > 2^30
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "the source of the feed {{ $labels.feed }} retains {{ $value | humanize1024 }}B of log"
          meaning: The source retains over 1 GiB of log for a feed.
          action: Look for a long transaction or a stopped feeder.
      - alert: KamaitachiFeedDiverged
        expr: |-
          min by (cluster, cluster_id, feed) (
            increase(kamaitachi_feed_repaired_total[2h]) * on (job, instance) group_left (cluster, cluster_id) kamaitachi:target
          ) > 0
        labels: {severity: warning}
        annotations:
          summary: "the table of the feed {{ $labels.feed }} differed from its source"
          meaning: A replicated table differed from its source. The feed fixes it.
          action: Look for other writers to the table, and for source rows with the same identity.
      - alert: KamaitachiFeedDegraded
        expr: |-
          min by (cluster, cluster_id, feed) (
            kamaitachi_feed_skipped_rows * on (job, instance) group_left (cluster, cluster_id) kamaitachi:target
          ) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "the feed {{ $labels.feed }} cannot follow {{ $value }} rows"
          meaning: A feed skips a part of its source.
          action: See [the causes](docs/operate/troubleshooting.md#a-feed-is-degraded).
      - alert: KamaitachiRequestsRefused
        expr: |-
          sum by (job, instance) (rate(kamaitachi_request_duration_seconds_count{outcome="unavailable"}[5m]))
          / sum by (job, instance) (rate(kamaitachi_request_duration_seconds_count[5m]))
          * on (job, instance) group_left (cluster, cluster_id) kamaitachi:target > 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} rejects {{ $value | humanizePercentage }} of its requests"
          meaning: Over 5 % of requests are rejected.
          action: >-
            `errors_*` in `/stats` gives the cause: overload, deadlines, no master or a full disk.
      - alert: KamaitachiRequestsFail
        expr: |-
          sum by (job, instance) (rate(kamaitachi_request_duration_seconds_count{outcome="server_error"}[5m]))
          * on (job, instance) group_left (cluster, cluster_id) kamaitachi:target > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has internal errors; see its log"
          meaning: Requests fail with internal errors.
          action: Report a bug with the stack trace from the log.
      # Writes, transfers, streams and the scrapes themselves are left out.
      - alert: KamaitachiRequestsSlow
        expr: |-
          histogram_quantile(0.99, sum by (job, instance, le) (rate(kamaitachi_request_duration_seconds_bucket{
            operation!~"put.*|save|feed|delete|remove.*|rename|undo_import|backup|restore|export|watch|metrics"
          }[5m]))) * on (job, instance) group_left (cluster, cluster_id) kamaitachi:target > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "the p99 read latency of {{ $labels.instance }} is {{ $value | humanizeDuration }}"
          meaning: The p99 latency of reads exceeds 250 ms.
          action: Find the operation in the dashboard. Raise `[memory] history`, request less data, or add nodes.
      - alert: KamaitachiGatewayLacksNodes
        expr: (kamaitachi_gateway_nodes_up < kamaitachi_gateway_nodes) * on (job, instance) group_left (cluster, cluster_id) kamaitachi:target
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} reaches only {{ $value }} of its nodes"
          meaning: A gateway cannot reach some nodes.
          action: Its log names the nodes and the cause.
      - alert: KamaitachiDescriptorsScarce
        expr: (process_open_fds / process_max_fds > 0.8) * on (job, instance) group_left (cluster, cluster_id) kamaitachi:target
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has few file descriptors left"
          meaning: Over 80 % of file descriptors are in use.
          action: >-
            [Raise the limit](docs/operate/sizing.md#file-descriptors-and-connections) and restart.
      - alert: KamaitachiCertificateExpiring
        expr: |-
          (kamaitachi_certificate_expiry_timestamp_seconds - time() < 14 * 86400)
          * on (job, instance) group_left (cluster, cluster_id) kamaitachi:target
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "the certificate {{ $labels.subject }} in {{ $labels.file }} on {{ $labels.instance }} has {{ $value | humanizeDuration }} left"
          meaning: A loaded certificate expires within 14 days, or has expired.
          action: >-
            Replace it in the named file, or remove a retired CA. A `ca_file` outside `[tls]` needs a restart. If the alert stays, check
            that the new key matches.
