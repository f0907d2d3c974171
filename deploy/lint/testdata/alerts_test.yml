# Unit tests for promtool: the text of every alert that prints a value, and the faults that make alerts does not inject.
rule_files: [alerts.yml] # the copy that alerts_test.go makes
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - {series: 'kamaitachi_info{instance="a",cluster="main",role="master"}', values: 1x20}
      - {series: 'kamaitachi_info{instance="healthy",cluster="other",role="master"}', values: 1x20}
      - {series: 'kamaitachi_info{instance="slave",cluster="main",role="slave"}', values: 1x20}
      - {series: 'kamaitachi_info{instance="g",cluster="main",role="gateway"}', values: 1x20}
      - {series: 'kamaitachi_raft_members{instance="slave"}', values: 5x20}
      - {series: 'kamaitachi_raft_members_heard{instance="slave"}', values: 1x20}
      - {series: 'kamaitachi_shard_min_readers{instance="healthy"}', values: 2x20}
      - {series: 'kamaitachi_feed_lag_seconds{instance="healthy",feed="slow"}', values: 0x20}
      - {series: 'kamaitachi_raft_members{instance="a"}', values: 5x20}
      - {series: 'kamaitachi_raft_members_heard{instance="a"}', values: 4x20}
      - {series: 'kamaitachi_raft_members{instance="healthy"}', values: 5x20}
      - {series: 'kamaitachi_raft_members_heard{instance="healthy"}', values: 5x20}
      - {series: 'kamaitachi_raft_lag_entries{instance="a"}', values: 1500x20}
      - {series: 'kamaitachi_stream_lag_entries{instance="a"}', values: 1500x20}
      - {series: 'kamaitachi_shard_min_readers{instance="a"}', values: 0x20}
      - {series: 'kamaitachi_gateway_nodes{instance="g"}', values: 5x20}
      - {series: 'kamaitachi_gateway_nodes_up{instance="g"}', values: 4x20}
      - {series: 'kamaitachi_request_duration_seconds_count{instance="a",outcome="unavailable"}', values: 0+60x20}
      - {series: 'kamaitachi_request_duration_seconds_count{instance="a",outcome="success"}', values: 0+180x20}
      - {series: 'kamaitachi_request_duration_seconds_bucket{instance="a",operation="snapshot",le="1"}', values: 0+60x20}
      - {series: 'kamaitachi_request_duration_seconds_bucket{instance="a",operation="snapshot",le="+Inf"}', values: 0+120x20}
      - {series: 'kamaitachi_feed_failing{instance="a",feed="dead"}', values: 0x20}
      - {series: 'kamaitachi_feed_outage_size{instance="a",feed="dead"}', values: 1x20}
      - {series: 'kamaitachi_feed_failing{instance="a",feed="slow"}', values: 0x20}
      - {series: 'kamaitachi_feed_outage_size{instance="a",feed="slow"}', values: 0x20}
      - {series: 'kamaitachi_feed_lag_seconds{instance="a",feed="slow"}', values: 600x20}
      - {series: 'kamaitachi_feed_slot_bytes{instance="a",feed="slow"}', values: 2147483648x20}
      - {series: 'kamaitachi_feed_repaired_total{instance="a",feed="slow"}', values: 0x10 3x10}
      - {series: 'kamaitachi_feed_repaired_total{instance="a",feed="dead"}', values: 3x20}
      - {series: 'kamaitachi_feed_skipped_rows{instance="a",feed="slow"}', values: 2x20}
    alert_rule_test:
      - {eval_time: 1m, alertname: KamaitachiMemberLost, exp_alerts: []}
      - eval_time: 20m
        alertname: KamaitachiMemberLost
        exp_alerts:
          - exp_labels: {cluster: main, cluster_id: main, instance: a, severity: warning}
            exp_annotations: {summary: "a has lost contact with 1 of the cluster's nodes"}
      - eval_time: 20m
        alertname: KamaitachiNodeBehind
        exp_alerts:
          - exp_labels: {cluster: main, cluster_id: main, instance: a, severity: warning}
            exp_annotations: {summary: "a is 1500 entries behind the master"}
      - eval_time: 20m
        alertname: KamaitachiGatewayLacksNodes
        exp_alerts:
          - exp_labels: {cluster: main, cluster_id: main, instance: g, severity: warning}
            exp_annotations: {summary: "g reaches only 4 of its nodes"}
      - eval_time: 20m
        alertname: KamaitachiRequestsRefused
        exp_alerts:
          - exp_labels: {cluster: main, cluster_id: main, instance: a, severity: warning}
            exp_annotations: {summary: "a rejects 25% of its requests"}
      - eval_time: 20m
        alertname: KamaitachiRequestsSlow
        exp_alerts:
          - exp_labels: {cluster: main, cluster_id: main, instance: a, severity: warning}
            exp_annotations: {summary: "the p99 read latency of a is 1s"}
      - eval_time: 20m
        alertname: KamaitachiFeedStopped
        exp_alerts:
          - exp_labels: {cluster: main, cluster_id: main, feed: dead, severity: critical}
            exp_annotations: {summary: "the feed dead is failing or lagging, or its feeder is not running"}
      - eval_time: 20m
        alertname: KamaitachiFeedBehind
        exp_alerts:
          - exp_labels: {cluster: main, cluster_id: main, feed: slow, severity: warning}
            exp_annotations: {summary: "the feed slow is 10m 0s behind its source"}
      - eval_time: 20m
        alertname: KamaitachiFeedSlotLarge
        exp_alerts:
          - exp_labels: {cluster: main, cluster_id: main, feed: slow, severity: warning}
            exp_annotations: {summary: "the source of the feed slow retains 2GiB of log"}
      - eval_time: 20m
        alertname: KamaitachiFeedDiverged
        exp_alerts:
          - exp_labels: {cluster: main, cluster_id: main, feed: slow, severity: warning}
            exp_annotations: {summary: "the table of the feed slow differed from its source"}
      - eval_time: 20m
        alertname: KamaitachiFeedDegraded
        exp_alerts:
          - exp_labels: {cluster: main, cluster_id: main, feed: slow, severity: warning}
            exp_annotations: {summary: "the feed slow cannot follow 2 rows"}
      - eval_time: 20m
        alertname: KamaitachiStreamBehind
        exp_alerts:
          - exp_labels: {cluster: main, cluster_id: main, instance: a, severity: warning}
            exp_annotations: {summary: "a is 1500 records behind the log"}
      - eval_time: 20m
        alertname: KamaitachiShardUnserved
        exp_alerts:
          - exp_labels: {cluster: main, cluster_id: main, severity: critical}
            exp_annotations: {summary: "a shard of the cluster main has no ready node, so requests that need it fail"}
  # A node finds a table late from the first minute on. A node that is behind has an alert of its own.
  - interval: 1m
    input_series:
      - {series: 'kamaitachi_info{instance="a",cluster="main",role="master"}', values: 1x5}
      - {series: 'kamaitachi_info{instance="behind",cluster="main",role="slave"}', values: 1x5}
      - {series: 'kamaitachi_info{instance="busy",cluster="main",role="slave"}', values: 1x5}
      - {series: 'kamaitachi_current{instance="a"}', values: 1x5}
      - {series: 'kamaitachi_current{instance="behind"}', values: 0x5}
      - {series: 'kamaitachi_table_delayed{instance="a",table="px"}', values: 0 1x4}
      - {series: 'kamaitachi_table_late{instance="a",table="px"}', values: 0 1x4}
      - {series: 'kamaitachi_table_late{instance="a",table="fx"}', values: 0x5}
      - {series: 'kamaitachi_table_late{instance="behind",table="fx"}', values: 1x5}
      - {series: 'kamaitachi_stale_watch_queries{instance="a"}', values: 0 1x4}
      - {series: 'kamaitachi_stale_watch_queries{instance="busy"}', values: 0 1x4}
    alert_rule_test:
      - eval_time: 2m
        alertname: KamaitachiTableDelayed
        exp_alerts:
          - exp_labels: {cluster: main, cluster_id: main, table: px, severity: critical}
            exp_annotations: {summary: "the table px is delayed: expected data has not arrived; check its loader"}
      - eval_time: 2m
        alertname: KamaitachiWatchesDelayed
        exp_alerts:
          - exp_labels: {cluster: main, cluster_id: main, instance: busy, severity: warning}
            exp_annotations: {summary: "busy is late in evaluating watches"}

  # The remaining tests compare all critical alerts that have fired at any time.

  # A standalone node and a cluster on JetStream are healthy. A slow scrape is no wrong clock.
  - interval: 1m
    input_series:
      - {series: 'up{instance="alone"}', values: 1x20}
      - {series: 'kamaitachi_info{instance="alone",cluster="solo",role="standalone"}', values: 1x20}
      - {series: 'kamaitachi_current{instance="alone"}', values: 1x20}
      - {series: 'kamaitachi_time_seconds{instance="alone"}', values: 8+60x20}
      - {series: 'scrape_duration_seconds{instance="alone"}', values: 9x20}
      - {series: 'up{instance="a"}', values: 1x20}
      - {series: 'kamaitachi_info{instance="a",cluster="main",role="master"}', values: 1x20}
      - {series: 'kamaitachi_shard{instance="a"}', values: 0x20}
      - {series: 'kamaitachi_ready{instance="a"}', values: 1x20}
      - {series: 'kamaitachi_current{instance="a"}', values: 1x20}
      - {series: 'kamaitachi_stream_unusable{instance="a"}', values: 0x20}
      - {series: 'kamaitachi_stream_full{instance="a"}', values: 0x20}
      - {series: 'kamaitachi_shard_min_readers{instance="a"}', values: 1x20}
      - {series: 'up{instance="b"}', values: 1x20}
      - {series: 'kamaitachi_info{instance="b",cluster="main",role="master"}', values: 1x20}
      - {series: 'kamaitachi_shard{instance="b"}', values: 1x20}
      - {series: 'kamaitachi_ready{instance="b"}', values: 1x20}
      - {series: 'kamaitachi_current{instance="b"}', values: 1x20}
      - {series: 'kamaitachi_stream_unusable{instance="b"}', values: 0x20}
      - {series: 'kamaitachi_stream_full{instance="b"}', values: 0x20}
      - {series: 'kamaitachi_shard_min_readers{instance="b"}', values: 1x20}
    promql_expr_test:
      - expr: &critical group without (alertstate, severity, cluster_id) (last_over_time(ALERTS{alertstate="firing", severity="critical"}[1h]))
        eval_time: 20m
        exp_samples: []
  # A standalone node dies behind its gateway. A target that has never responded is down too.
  - interval: 1m
    input_series:
      - {series: 'up{instance="alone"}', values: 1x1 0x18}
      - {series: 'kamaitachi_info{instance="alone",cluster="main",role="standalone"}', values: 1x1 stale}
      - {series: 'up{instance="g"}', values: 1x20}
      - {series: 'kamaitachi_info{instance="g",cluster="main",role="gateway"}', values: 1x20}
      - {series: 'kamaitachi_gateway_current{instance="g"}', values: 1x1 0x18}
      - {series: 'up{job="kamaitachi",instance="new"}', values: 0x20}
      - {series: 'up{job="foreign",instance="x"}', values: 0x20}
    promql_expr_test:
      - expr: *critical
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="KamaitachiProcessDown",cluster="main",instance="alone"}', value: 1}
          - {labels: '{alertname="KamaitachiProcessDown",job="kamaitachi",instance="new"}', value: 1}
  # All nodes of a cluster die, and later one of its gateways. The master of another cluster hides nothing,
  # and that cluster has its own alert for a dead node.
  - interval: 1m
    input_series:
      - {series: 'up{instance="a"}', values: 1x1 0x18}
      - {series: 'kamaitachi_info{instance="a",cluster="main",role="master"}', values: 1x1 stale}
      - {series: 'up{instance="b"}', values: 1x1 0x18}
      - {series: 'kamaitachi_info{instance="b",cluster="main",role="slave"}', values: 1x1 stale}
      - {series: 'up{instance="g"}', values: 1x20}
      - {series: 'kamaitachi_info{instance="g",cluster="main",role="gateway"}', values: 1x20}
      - {series: 'kamaitachi_gateway_current{instance="g"}', values: 1x1 0x18}
      - {series: 'up{instance="h"}', values: 1x11 0x8}
      - {series: 'kamaitachi_info{instance="h",cluster="main",role="gateway"}', values: 1x11 stale}
      - {series: 'up{instance="x"}', values: 1x20}
      - {series: 'kamaitachi_info{instance="x",cluster="other",role="master"}', values: 1x20}
      - {series: 'up{instance="y"}', values: 1x4 0x15}
      - {series: 'kamaitachi_info{instance="y",cluster="other",role="slave"}', values: 1x4 stale}
    promql_expr_test:
      - expr: *critical
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="KamaitachiNoMaster",cluster="main"}', value: 1}
          - {labels: '{alertname="KamaitachiProcessDown",cluster="main",instance="h"}', value: 1}
          - {labels: '{alertname="KamaitachiProcessDown",cluster="other",instance="y"}', value: 1}
    alert_rule_test:
      - eval_time: 20m
        alertname: KamaitachiNoMaster
        exp_alerts:
          - exp_labels: {cluster: main, cluster_id: main, severity: critical}
            exp_annotations: {summary: "the cluster main has no master and rejects writes: a majority of its nodes is down or cut off"}
  # The targets of two clusters have the same labels cluster and role, as on one Kubernetes cluster.
  - interval: 1m
    input_series:
      - {series: 'up{instance="a",cluster="eu",role="db"}', values: 1x20}
      - {series: 'kamaitachi_info{instance="a",cluster="eu",role="db",exported_cluster="1f",exported_role="slave"}', values: 1x20}
      - {series: 'up{instance="x",cluster="eu",role="db"}', values: 1x20}
      - {series: 'kamaitachi_info{instance="x",cluster="eu",role="db",exported_cluster="2e",exported_role="master"}', values: 1x20}
    promql_expr_test:
      - expr: *critical
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="KamaitachiNoMaster",cluster="eu"}', value: 1}
  # Only Prometheus has lost the master. One slave is cut off from it, and a gateway from all nodes.
  - interval: 1m
    input_series:
      - {series: 'up{instance="a"}', values: 1x1 0x18}
      - {series: 'kamaitachi_info{instance="a",cluster="main",role="master"}', values: 1x1 stale}
      - {series: 'up{instance="b"}', values: 1x20}
      - {series: 'kamaitachi_info{instance="b",cluster="main",role="slave",master="a"}', values: 1x20}
      - {series: 'kamaitachi_current{instance="b"}', values: 1x20}
      - {series: 'up{instance="c"}', values: 1x20}
      - {series: 'kamaitachi_info{instance="c",cluster="main",role="slave"}', values: 1x20}
      - {series: 'kamaitachi_current{instance="c"}', values: 0x20}
      - {series: 'up{instance="g"}', values: 1x20}
      - {series: 'kamaitachi_info{instance="g",cluster="main",role="gateway"}', values: 1x20}
      - {series: 'kamaitachi_gateway_current{instance="g"}', values: 0x20}
    promql_expr_test:
      - expr: *critical
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="KamaitachiProcessDown",cluster="main",instance="a"}', value: 1}
          - {labels: '{alertname="KamaitachiNotCurrent",cluster="main",instance="c"}', value: 1}
          - {labels: '{alertname="KamaitachiNotCurrent",cluster="main",instance="g"}', value: 1}
  # NATS dies.
  - interval: 1m
    input_series:
      - {series: 'up{instance="a"}', values: 1x20}
      - {series: 'kamaitachi_info{instance="a",cluster="main",role="master"}', values: 1x20}
      - {series: 'kamaitachi_shard{instance="a"}', values: 0x20}
      - {series: 'kamaitachi_ready{instance="a"}', values: 1x20}
      - {series: 'kamaitachi_current{instance="a"}', values: 1x1 0x18}
      - {series: 'kamaitachi_stream_unusable{instance="a"}', values: 0x1 1x18}
      - {series: 'kamaitachi_stream_full{instance="a"}', values: 0x20}
      - {series: 'kamaitachi_shard_min_readers{instance="a"}', values: 1x20}
      - {series: 'kamaitachi_feed_outage_size{instance="a",feed="px"}', values: 0x1 1x18}
      - {series: 'up{instance="b"}', values: 1x20}
      - {series: 'kamaitachi_info{instance="b",cluster="main",role="master"}', values: 1x20}
      - {series: 'kamaitachi_shard{instance="b"}', values: 1x20}
      - {series: 'kamaitachi_ready{instance="b"}', values: 1x20}
      - {series: 'kamaitachi_current{instance="b"}', values: 1x1 0x18}
      - {series: 'kamaitachi_stream_unusable{instance="b"}', values: 0x1 1x18}
      - {series: 'kamaitachi_stream_full{instance="b"}', values: 0x20}
      - {series: 'kamaitachi_shard_min_readers{instance="b"}', values: 1x20}
      - {series: 'kamaitachi_feed_outage_size{instance="b",feed="px"}', values: 0x1 1x18}
    promql_expr_test:
      - expr: *critical
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="KamaitachiStreamUnusable",cluster="main"}', value: 1}
    alert_rule_test:
      - eval_time: 20m
        alertname: KamaitachiStreamUnusable
        exp_alerts:
          - exp_labels: {cluster: main, cluster_id: main, severity: critical}
            exp_annotations: {summary: "the cluster main cannot use its log and rejects writes"}
  # One node loses NATS, and a feeder dies.
  - interval: 1m
    input_series:
      - {series: 'up{instance="a"}', values: 1x20}
      - {series: 'kamaitachi_info{instance="a",cluster="main",role="master"}', values: 1x20}
      - {series: 'kamaitachi_shard{instance="a"}', values: 0x20}
      - {series: 'kamaitachi_ready{instance="a"}', values: 1x20}
      - {series: 'kamaitachi_current{instance="a"}', values: 1x1 0x18}
      - {series: 'kamaitachi_stream_unusable{instance="a"}', values: 0x1 1x18}
      - {series: 'kamaitachi_stream_full{instance="a"}', values: 0x20}
      - {series: 'kamaitachi_shard_min_readers{instance="a"}', values: 1x20}
      - {series: 'up{instance="b"}', values: 1x20}
      - {series: 'kamaitachi_info{instance="b",cluster="main",role="master"}', values: 1x20}
      - {series: 'kamaitachi_shard{instance="b"}', values: 0x20}
      - {series: 'kamaitachi_ready{instance="b"}', values: 1x20}
      - {series: 'kamaitachi_current{instance="b"}', values: 1x20}
      - {series: 'kamaitachi_stream_unusable{instance="b"}', values: 0x20}
      - {series: 'kamaitachi_stream_full{instance="b"}', values: 0x20}
      - {series: 'kamaitachi_shard_min_readers{instance="b"}', values: 1x20}
      - {series: 'kamaitachi_feed_outage_size{instance="b",feed="px"}', values: 0x7 1x12}
    promql_expr_test:
      - expr: *critical
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="KamaitachiStreamUnusable",cluster="main",instance="a"}', value: 1}
          - {labels: '{alertname="KamaitachiFeedStopped",cluster="main",feed="px"}', value: 1}
  # The stream is full.
  - interval: 1m
    input_series:
      - {series: 'up{instance="a"}', values: 1x20}
      - {series: 'kamaitachi_info{instance="a",cluster="main",role="master"}', values: 1x20}
      - {series: 'kamaitachi_shard{instance="a"}', values: 0x20}
      - {series: 'kamaitachi_ready{instance="a"}', values: 1x20}
      - {series: 'kamaitachi_current{instance="a"}', values: 1x20}
      - {series: 'kamaitachi_stream_unusable{instance="a"}', values: 0x1 1x18}
      - {series: 'kamaitachi_stream_full{instance="a"}', values: 0x1 1x18}
      - {series: 'kamaitachi_shard_min_readers{instance="a"}', values: 1x20}
      - {series: 'kamaitachi_feed_outage_size{instance="a",feed="px"}', values: 0x1 1x18}
      - {series: 'kamaitachi_table_late{instance="a",table="fx"}', values: 0x1 1x18}
      - {series: 'up{instance="b"}', values: 1x20}
      - {series: 'kamaitachi_info{instance="b",cluster="main",role="master"}', values: 1x20}
      - {series: 'kamaitachi_shard{instance="b"}', values: 1x20}
      - {series: 'kamaitachi_ready{instance="b"}', values: 1x20}
      - {series: 'kamaitachi_current{instance="b"}', values: 1x20}
      - {series: 'kamaitachi_stream_unusable{instance="b"}', values: 0x1 1x18}
      - {series: 'kamaitachi_stream_full{instance="b"}', values: 0x1 1x18}
      - {series: 'kamaitachi_shard_min_readers{instance="b"}', values: 1x20}
      - {series: 'kamaitachi_feed_outage_size{instance="b",feed="px"}', values: 0x1 1x18}
      - {series: 'kamaitachi_table_late{instance="b",table="fx"}', values: 0x1 1x18}
    promql_expr_test:
      - expr: *critical
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="KamaitachiStreamFull",cluster="main"}', value: 1}
  # The only node of shard 0 dies, so that a feed fails. Later one of the two nodes of shard 1 dies.
  - interval: 1m
    input_series:
      - {series: 'up{instance="a"}', values: 1x1 0x18}
      - {series: 'kamaitachi_info{instance="a",cluster="main",role="master"}', values: 1x1 stale}
      - {series: 'kamaitachi_shard{instance="a"}', values: 0x1 stale}
      - {series: 'up{instance="b"}', values: 1x20}
      - {series: 'kamaitachi_info{instance="b",cluster="main",role="master"}', values: 1x20}
      - {series: 'kamaitachi_shard{instance="b"}', values: 1x20}
      - {series: 'kamaitachi_ready{instance="b"}', values: 1x20}
      - {series: 'kamaitachi_current{instance="b"}', values: 1x20}
      - {series: 'kamaitachi_stream_unusable{instance="b"}', values: 0x20}
      - {series: 'kamaitachi_stream_full{instance="b"}', values: 0x20}
      - {series: 'kamaitachi_shard_min_readers{instance="b"}', values: 1x1 0x18}
      - {series: 'kamaitachi_feed_outage_size{instance="b",feed="px"}', values: 0x1 1x18}
      - {series: 'kamaitachi_feed_failing{instance="b",feed="px"}', values: 0x1 1x18}
      - {series: 'up{instance="c"}', values: 1x9 0x10}
      - {series: 'kamaitachi_info{instance="c",cluster="main",role="master"}', values: 1x9 stale}
      - {series: 'kamaitachi_shard{instance="c"}', values: 1x9 stale}
    promql_expr_test:
      - expr: *critical
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="KamaitachiShardUnserved",cluster="main"}', value: 1}
          - {labels: '{alertname="KamaitachiProcessDown",cluster="main",instance="c"}', value: 1}
  # A master's full disk stops the feeds. A slave's full disk only leaves that slave behind, and hides no dead feeder.
  - interval: 1m
    input_series:
      - {series: 'up{instance="a"}', values: 1x20}
      - {series: 'kamaitachi_info{instance="a",cluster="main",role="master"}', values: 1x20}
      - {series: 'kamaitachi_disk_low{instance="a"}', values: 0x1 1x18}
      - {series: 'kamaitachi_feed_outage_size{instance="a",feed="px"}', values: 0x1 1x18}
      - {series: 'up{instance="x"}', values: 1x20}
      - {series: 'kamaitachi_info{instance="x",cluster="other",role="master"}', values: 1x20}
      - {series: 'kamaitachi_disk_low{instance="x"}', values: 0x20}
      - {series: 'kamaitachi_feed_outage_size{instance="x",feed="px"}', values: 0x7 1x12}
      - {series: 'up{instance="y"}', values: 1x20}
      - {series: 'kamaitachi_info{instance="y",cluster="other",role="slave"}', values: 1x20}
      - {series: 'kamaitachi_disk_low{instance="y"}', values: 0x1 1x18}
      - {series: 'kamaitachi_current{instance="y"}', values: 1x1 0x18}
    promql_expr_test:
      - expr: *critical
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="KamaitachiDiskFull",cluster="main",instance="a"}', value: 1}
          - {labels: '{alertname="KamaitachiDiskFull",cluster="other",instance="y"}', value: 1}
          - {labels: '{alertname="KamaitachiFeedStopped",cluster="other",feed="px"}', value: 1}
  # Two feeders die one after the other, and so does the loader of another table. Another cluster has feeds of the same names.
  # A dead feeder that Prometheus scrapes in the job of the nodes is only a warning.
  - interval: 1m
    input_series:
      - {series: 'up{instance="a"}', values: 1x20}
      - {series: 'kamaitachi_info{instance="a",cluster="main",role="master"}', values: 1x20}
      - {series: 'kamaitachi_time_seconds{instance="a"}', values: 0+60x20}
      - {series: 'scrape_duration_seconds{instance="a"}', values: 0x20}
      - {series: 'kamaitachi_feed_outage_size{instance="a",feed="companies"}', values: 0x1 2x18}
      - {series: 'kamaitachi_feed_outage_size{instance="a",feed="px"}', values: 0x20}
      - {series: 'kamaitachi_feed_outage_size{instance="a",feed="fx"}', values: 0x7 1x12}
      - {series: 'kamaitachi_table_late{instance="a",table="px"}', values: 0x20}
      - {series: 'kamaitachi_table_late{instance="a",table="rates"}', values: 0x11 1x8}
      - {series: 'kamaitachi_table_delayed{instance="a",table="px"}', values: 0x1 1x18}
      - {series: 'up{instance="x"}', values: 1x20}
      - {series: 'kamaitachi_info{instance="x",cluster="other",role="master"}', values: 1x20}
      - {series: 'kamaitachi_feed_outage_size{instance="x",feed="companies"}', values: 0x20}
      - {series: 'kamaitachi_feed_outage_size{instance="x",feed="fx"}', values: 0x20}
      - {series: 'up{job="kamaitachi",instance="f"}', values: 1x1 0x18}
      - {series: 'kamaitachi_feeder_lag_seconds{job="kamaitachi",instance="f",feed="px"}', values: 0x1 stale}
    promql_expr_test:
      - expr: *critical
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="KamaitachiFeedStopped",cluster="main",feed="companies"}', value: 1}
          - {labels: '{alertname="KamaitachiFeedStopped",cluster="main",feed="fx"}', value: 1}
          - {labels: '{alertname="KamaitachiTableDelayed",cluster="main",table="rates"}', value: 1}
  # The clock of Prometheus is an hour behind. It shares a host with the node c, which finds a table late.
  - interval: 1m
    input_series:
      - {series: 'up{instance="a:80"}', values: 1x20}
      - {series: 'kamaitachi_info{instance="a:80",cluster="main",role="master"}', values: 1x20}
      - {series: 'kamaitachi_time_seconds{instance="a:80"}', values: 3600+60x20}
      - {series: 'scrape_duration_seconds{instance="a:80"}', values: 0x20}
      - {series: 'up{instance="b:80"}', values: 1x20}
      - {series: 'kamaitachi_info{instance="b:80",cluster="main",role="slave"}', values: 1x20}
      - {series: 'kamaitachi_time_seconds{instance="b:80"}', values: 3600+60x20}
      - {series: 'scrape_duration_seconds{instance="b:80"}', values: 0x20}
      - {series: 'up{instance="c:80"}', values: 1x20}
      - {series: 'kamaitachi_info{instance="c:80",cluster="main",role="slave"}', values: 1x20}
      - {series: 'kamaitachi_time_seconds{instance="c:80"}', values: 0+60x20}
      - {series: 'scrape_duration_seconds{instance="c:80"}', values: 0x20}
      - {series: 'kamaitachi_table_late{instance="c:80",table="px"}', values: 1x20}
    promql_expr_test:
      - expr: *critical
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="KamaitachiClockWrong",host="prometheus"}', value: 1}
    alert_rule_test:
      - eval_time: 20m
        alertname: KamaitachiClockWrong
        exp_alerts:
          - exp_labels: {host: prometheus, severity: critical}
            exp_annotations: {summary: "the clock of Prometheus differs from that of most hosts by 1h 0m 0s"}
  # The clock of a host with two feeders is behind.
  - interval: 1m
    input_series:
      - {series: 'up{instance="a:80"}', values: 1x20}
      - {series: 'kamaitachi_info{instance="a:80",cluster="main",role="master"}', values: 1x20}
      - {series: 'kamaitachi_time_seconds{instance="a:80"}', values: 0+60x20}
      - {series: 'scrape_duration_seconds{instance="a:80"}', values: 0x20}
      - {series: 'up{instance="f:1"}', values: 1x20}
      - {series: 'kamaitachi_feeder_lag_seconds{instance="f:1",feed="px"}', values: 0x20}
      - {series: 'kamaitachi_time_seconds{instance="f:1"}', values: -90+60x20}
      - {series: 'scrape_duration_seconds{instance="f:1"}', values: 0x20}
      - {series: 'up{instance="f:2"}', values: 1x20}
      - {series: 'kamaitachi_feeder_lag_seconds{instance="f:2",feed="px"}', values: 0x20}
      - {series: 'kamaitachi_time_seconds{instance="f:2"}', values: -90+60x20}
      - {series: 'scrape_duration_seconds{instance="f:2"}', values: 0x20}
    promql_expr_test:
      - expr: *critical
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="KamaitachiClockWrong",host="f"}', value: 1}
    alert_rule_test:
      - eval_time: 20m
        alertname: KamaitachiClockWrong
        exp_alerts:
          - exp_labels: {host: f, severity: critical}
            exp_annotations: {summary: "the clock of the host f is wrong by 1m 30s", description: "Processes: f:1 f:2"}
  # A standalone node is a day ahead, so it expects a report too early. The clock of another is ten seconds
  # ahead, which does not explain its late table.
  - interval: 1m
    input_series:
      - {series: 'up{instance="a"}', values: 1x20}
      - {series: 'kamaitachi_info{instance="a",cluster="main",role="standalone"}', values: 1x20}
      - {series: 'kamaitachi_time_seconds{instance="a"}', values: 86400+60x20}
      - {series: 'scrape_duration_seconds{instance="a"}', values: 0x20}
      - {series: 'kamaitachi_table_late{instance="a",table="px"}', values: 1x20}
      - {series: 'up{instance="x"}', values: 1x20}
      - {series: 'kamaitachi_info{instance="x",cluster="other",role="standalone"}', values: 1x20}
      - {series: 'kamaitachi_time_seconds{instance="x"}', values: 10+60x20}
      - {series: 'scrape_duration_seconds{instance="x"}', values: 0x20}
      - {series: 'kamaitachi_table_late{instance="x",table="px"}', values: 1x20}
    promql_expr_test:
      - expr: *critical
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="KamaitachiClockWrong",cluster="main",host="a"}', value: 1}
          - {labels: '{alertname="KamaitachiClockWrong",cluster="other",host="x"}', value: 1}
          - {labels: '{alertname="KamaitachiTableDelayed",cluster="other",table="px"}', value: 1}
  # One disk keeps losing 1 GB an hour. A new node and an old node each import 10 GB in half an hour.
  - interval: 5m
    input_series:
      - {series: 'up{instance="filling"}', values: 1x96}
      - {series: 'kamaitachi_info{instance="filling",cluster="main",role="standalone"}', values: 1x96}
      - {series: 'kamaitachi_disk_reserve_bytes{instance="filling"}', values: 1e9x96}
      - {series: 'kamaitachi_disk_free_bytes{instance="filling"}', values: 20e9-83e6x96}
      - {series: 'up{instance="new"}', values: 1x96}
      - {series: 'kamaitachi_info{instance="new",cluster="new",role="standalone"}', values: 1x96}
      - {series: 'kamaitachi_disk_reserve_bytes{instance="new"}', values: 1e9x96}
      - {series: 'kamaitachi_disk_free_bytes{instance="new"}', values: 20e9-2e9x5 10e9x90}
      - {series: 'up{instance="old"}', values: 1x96}
      - {series: 'kamaitachi_info{instance="old",cluster="old",role="standalone"}', values: 1x96}
      - {series: 'kamaitachi_disk_reserve_bytes{instance="old"}', values: 1e9x96}
      - {series: 'kamaitachi_disk_free_bytes{instance="old"}', values: 20e9x47 20e9-2e9x5 10e9x42}
    promql_expr_test:
      - expr: group by (instance) (count_over_time(ALERTS{alertname="KamaitachiDiskFillsUp",alertstate="firing"}[8h]))
        eval_time: 8h
        exp_samples:
          - {labels: '{instance="filling"}', value: 1}
