package metric

// declared is the table of metrics. TestDocumentedMetrics writes it to docs/reference/metrics.md.
var declared = []Metric{
	// data
	{Stat: "uptime_seconds", Help: "Time since the process started."},
	{Stat: "current", Help: "1 if a node has the recent writes of its cluster, or a gateway reaches such a node."},
	{Stat: "applied_index", Help: "Index of the latest log entry that is visible to queries."},
	{Stat: "catalog_version", Help: "Version of the catalog of tables and indicators."},
	{Stat: "tables", Help: "Tables."},
	{Stat: "subjects", Help: "Subjects."},
	{Stat: "series", Help: "Subject and table pairs that have reports."},
	{Stat: "reports", Help: "Reports, including restatements."},
	{Stat: "values", Help: "Values that are not missing."},
	{Stat: "unpurged_series", Help: "Series that may still hold values of deleted indicators."},
	{Stat: "columns_bytes", Help: "Memory used by the newest reports."},
	{Stat: "columns_max_bytes", Help: "Memory that subjects and newest reports may use, or the node does not start; 0 = unlimited."},
	{Stat: "history_bytes", Help: "Memory used by older reports."},
	{Stat: "history_max_bytes", Help: "Maximum memory for older reports; 0 = unlimited."},
	{Stat: "orders", Name: "sorted_indexes", Help: "Sorted indexes of topics and selections."},
	{Stat: "pasts", Name: "asof_views", Help: "Views of tables as of a past date."},
	{Stat: "orders_built", Name: "sorted_indexes_built_total", Kind: Counter, Help: "Sorted indexes built."},
	{Stat: "orders_bytes", Name: "sorted_indexes_bytes", Help: "Memory used by sorted indexes and as-of views."},
	{Stat: "orders_max_bytes", Name: "sorted_indexes_max_bytes", Help: "Maximum memory for sorted indexes and as-of views."},
	{Stat: "rank_columns", Help: "Columns whose order over all subjects is cached for ranking lists."},
	{Stat: "row_caches", Help: "Wide or large tables whose newest values are also cached in one array for reading pages."},
	{Stat: "screen_columns_bytes", Help: "Memory used by columns cached for screens."},
	{Stat: "cursors", Help: "Cursors that keep the pages of a result."},
	{Stat: "cursors_bytes", Help: "Memory of those pages."},
	{Stat: "long_queries", Help: "Long queries that compute or wait for their turn."},
	{Stat: "query_bytes", Help: "Working memory that queries have reserved; 0 without a memory limit."},
	{Stat: "queries_rejected", Name: "queries_rejected_total", Kind: Counter, Help: "Queries rejected by max_long_queries or the memory limit."},
	{Stat: "queries_canceled", Name: "queries_canceled_total", Kind: Counter, Help: "Long queries ended by a deadline, a disconnect or an administrator."},
	{Stat: "memory_max_bytes", Help: "Memory limit of the process; 0 = unlimited."},

	// tables
	{Stat: "table_delayed_*", Name: "table_delayed", Label: "table", Help: "1 if queries of a table's newest data are delayed: the node is " +
		"behind, a feed has stopped, or data is late by a calendar."},
	{Stat: "table_late_*", Name: "table_late", Label: "table", Help: "1 if data is late although no feed of the table " +
		"has stopped; absent unless the table has a calendar, or is daily and fed."},
	{Stat: "table_updates_*", Name: "table_updates_total", Kind: Counter, Label: "table", Help: "Updates of a subject's reports since " +
		"the node loaded the table; absent without a calendar."},
	{Stat: "table_newest_report_*", Name: "table_newest_report_timestamp_seconds", Label: "table", Help: "Newest report date of a table, or " +
		"of this shard's share; absent without reports."},
	{Stat: "table_last_change_*", Name: "table_last_change_timestamp_seconds", Label: "table", Help: "Time at which a value of a table, or " +
		"of this shard's share, last changed; absent until the first change, also after a restore."},

	// feeds
	{Stat: "feed_lag_seconds_*", Name: "feed_lag_seconds", Label: "feed", Help: "How far a feed is behind its source. It grows while " +
		"its feeder does not report."},
	{Stat: "feed_slot_bytes_*", Name: "feed_slot_bytes", Label: "feed", Help: "Log that the source retains for a feed; absent " +
		"while its feeder does not report."},
	{Stat: "feed_repaired_*", Name: "feed_repaired_total", Kind: Counter, Label: "feed", Help: "Differences from the source that the " +
		"comparisons of a replicated feed have found."},
	{Stat: "feed_skipped_rows_*", Name: "feed_skipped_rows", Label: "feed", Help: "Rows that a feed cannot follow: bad or unlogged."},
	{Stat: "feed_last_success_*", Name: "feed_last_success_timestamp_seconds", Label: "feed", Help: "Time of a feed's last write " +
		"without an error; 0 = never."},
	{Stat: "feed_last_error_*", Name: "feed_last_error_timestamp_seconds", Label: "feed", Help: "Time of a feed's last error; 0 = never."},
	{Stat: "feed_failing_*", Name: "feed_failing", Label: "feed", Help: "1 if the last write of a feed reported an error."},
	{Stat: "feed_silent_*", Name: "feed_silent", Label: "feed", Help: "1 if a feeder has not reported for three heartbeats plus 30 s."},
	{Stat: "feed_outage_size_*", Name: "feed_outage_size", Label: "feed", Help: "Feeds that have stopped or fallen behind together. One of " +
		"them has the number; the others, and working feeds, have 0."},

	// log and cluster
	{Stat: "log_entries", Name: "log_entries_total", Kind: Counter, Help: "Entries that this node appended to the log."},
	{Stat: "log_writes", Name: "log_writes_total", Kind: Counter, Help: "Writes in the entries that this node appended to the log."},
	{Stat: "log_queued", Name: "log_queued_writes", Help: "Writes waiting for the log."},
	{Stat: "ready", Help: "1 if the node has caught up with its cluster."},
	{Stat: "term", Name: "raft_term", Help: "Current raft term; it increases with each election."},
	{Stat: "committed_index", Name: "raft_committed_index", Help: "Highest log index stored on a majority of nodes."},
	{Stat: "log_index", Name: "raft_last_index", Help: "Highest index in this node's log."},
	{Stat: "snapshot_index", Name: "raft_snapshot_index", Help: "Last index included in the newest snapshot."},
	{Stat: "lag", Name: "raft_lag_entries", Help: "Log entries by which the node lags behind the master."},
	{Stat: "members", Name: "raft_members", Help: "Nodes in the cluster."},
	{Stat: "members_heard", Name: "raft_members_heard", Help: "Nodes in the cluster that the master has heard from recently; 1 on a slave."},
	{Stat: "voters", Name: "raft_voters", Help: "Voting nodes."},
	{Stat: "rows_compared", Name: "rows_compared_total", Kind: Counter, Help: "Row ranges that this node, as master, has compared " +
		"across all nodes."},
	{Stat: "rows_differ", Help: "1 if this node's rows differ from the majority's or, on the master, if nodes differ and no " +
		"majority agrees."},
	{Stat: "data_replaced", Name: "data_replaced_total", Kind: Counter, Help: "Times this node's data was replaced with another node's " +
		"because it was damaged or had diverged."},

	// a log on JetStream, shards and checkpoints
	{Stat: "shard", Help: "The shard that this node holds."},
	{Stat: "shards", Help: "Shards of the cluster."},
	{Stat: "shard_min_readers", Help: "Ready nodes of the shard that has the fewest, as etcd lists them."},
	{Stat: "kept_roots", Help: "Earlier indexes at which this node can still take part in a query of split tables."},
	{Stat: "kept_roots_bytes", Help: "Estimated memory retained for those indexes that no query is reading."},
	{Stat: "stream_first_index", Help: "Index of the oldest record in the stream."},
	{Stat: "stream_last_index", Help: "Index of the newest record in the stream."},
	{Stat: "stream_lag", Name: "stream_lag_entries", Help: "Records of the stream that this node has not applied."},
	{Stat: "stream_unusable", Help: "1 if the node rejects writes because the stream is unreachable or full, lacks records or has " +
		"unsafe settings."},
	{Stat: "stream_full", Help: "1 if the stream has rejected a write for lack of room, and has gained none since."},
	{Stat: "stream_bytes", Help: "Size of the records in the stream."},
	{Stat: "stream_limit_bytes", Help: "Size at which the stream is expected to be full; 0 = unknown."},
	{Stat: "stream_unsafe", Help: "1 if the stream has unsafe settings that allow_unsafe permits."},
	{Stat: "stream_reopened", Name: "stream_reopened_total", Kind: Counter, Help: "Times the reader of the stream was reopened after " +
		"a reconnect, an election, a gap or a stall."},
	{Stat: "write_level", Help: "Highest write level that this node can read from a stream."},
	{Stat: "checkpoint_index", Help: "Index of the newest checkpoint of this node's shard; 0 = none."},
	{Stat: "checkpoint_time", Name: "checkpoint_timestamp_seconds", Help: "Time of that checkpoint; 0 = none."},
	{Stat: "checkpoint_bytes", Help: "Size of that checkpoint."},
	{Stat: "checkpoint_failing", Help: "1 if this node's latest attempt to save a checkpoint or trim the log failed."},
	{Stat: "checkpoints_saved", Name: "checkpoints_saved_total", Kind: Counter, Sum: true, Help: "Checkpoints that this node has saved."},
	{Stat: "checkpoints_failed", Name: "checkpoints_failed_total", Kind: Counter, Sum: true, Help: "Failed attempts of this node to " +
		"save a checkpoint or trim the log."},
	{Stat: "checkpoints_damaged", Name: "checkpoints_damaged_total", Kind: Counter, Sum: true, Help: "Checkpoints that this node has " +
		"found damaged."},
	{Stat: "checkpoint_uploaded_bytes", Name: "checkpoint_uploaded_bytes_total", Kind: Counter, Sum: true, Help: "Size of the " +
		"checkpoint files that this node has uploaded."},

	// disk
	{Stat: "disk_free_bytes", Help: "Free space on the file system of the data directory."},
	{Stat: "disk_total_bytes", Help: "Size of the file system of the data directory."},
	{Stat: "disk_reserve_bytes", Help: "Free space below which the node rejects writes."},
	{Stat: "disk_ballast_bytes", Help: "Space set aside for starting on a full disk."},
	{Stat: "disk_low", Help: "1 if the node rejects writes because disk space is low."},
	{Stat: "disk_slow", Help: "1 if disk syncs are so slow that a master transfers leadership."},
	{Stat: "disk_sync_seconds", Help: "Recent duration of disk syncs."},
	{Stat: "disk_waiting_writes", Help: "Writes waiting for the disk."},
	{Stat: "scrub_rounds", Name: "scrub_rounds_total", Kind: Counter, Help: "Scrub rounds, each of which verifies the checksums " +
		"of all files."},
	{Stat: "scrub_bytes", Name: "scrub_bytes_total", Kind: Counter, Help: "Bytes verified against their checksums."},
	{Stat: "scrub_found", Name: "scrub_found_total", Kind: Counter, Help: "Damaged files found, including repaired ones."},
	{Stat: "damaged", Name: "data_damaged", Help: "1 if store files are damaged and not yet replaced."},
	{Stat: "backup_time", Name: "backup_timestamp_seconds", Help: "Time of the last verified backup with -keep; 0 = none."},
	{Stat: "disk_reads", Name: "store_reads_total", Kind: Counter, Help: "Reads of reports from the store on disk."},

	// connections of the native protocol
	{Stat: "connections", Sum: true, Help: "Open native protocol connections."},
	{Stat: "max_connections", Sum: true, Help: "Maximum number of native protocol connections."},
	{Stat: "refused_connections", Name: "connections_refused_total", Label: "reason", Value: "limit", Kind: Counter, Sum: true,
		Help: "Connections closed by the server, by reason."},
	{Stat: "slow_connections", Name: "connections_refused_total", Label: "reason", Value: "slow", Kind: Counter, Sum: true,
		Help: "Connections closed by the server, by reason."},
	{Stat: "late_connections", Name: "connections_refused_total", Label: "reason", Value: "timeout", Kind: Counter, Sum: true,
		Help: "Connections closed by the server, by reason."},
	{Stat: "in_flight", Name: "in_flight_requests", Sum: true, Help: "Requests waiting for a worker, the log or a node."},
	{Stat: "in_flight_bytes", Sum: true, Help: "Memory used by requests in flight."},
	{Stat: "queued_bytes", Name: "unread_reply_bytes", Sum: true, Help: "Memory used by responses that clients have not read."},
	{Stat: "bytes_in", Name: "request_bytes_total", Kind: Counter, Sum: true, Help: "Bytes of native protocol requests."},
	{Stat: "bytes_out", Name: "reply_bytes_total", Kind: Counter, Sum: true, Help: "Bytes of native protocol responses."},
	{Stat: "panics", Name: "panics_total", Kind: Counter, Sum: true, Help: "Requests that caused a panic; the log has the location."},
	{Stat: "worker_requests", Name: "worker_requests_total", Kind: Counter, Sum: true, Help: "Requests handled outside the event loops."},
	{Stat: "requests_*", Name: "native_requests_total", Label: "operation", Kind: Counter, Sum: true, Help: "Native protocol requests, " +
		"by operation."},
	{Stat: "errors_*", Name: "native_errors_total", Label: "code", Kind: Counter, Sum: true, Help: "Native protocol error " +
		"responses, by code."},
	{Stat: "errors", Hidden: true, Kind: Counter, Sum: true, Help: "Errors of all codes."},
	{Stat: "total_requests", Hidden: true, Kind: Counter, Sum: true, Help: "Requests of all operations."},
	{Stat: "prepared_queries", Help: "Queries that clients have prepared."},
	{Stat: "prepared_bytes", Help: "Memory used by prepared queries."},

	// watches
	{Stat: "watchers", Sum: true, Help: "Open watches, native and over HTTP."},
	{Stat: "watch_queries", Sum: true, Help: "Distinct queries that are watched."},
	{Stat: "stale_watch_queries", Sum: true, Help: "Watched queries whose pages are marked as stale."},
	{Stat: "watch_bytes", Sum: true, Help: "Estimated memory of watched queries and their pages."},
	{Stat: "watch_evaluations", Name: "watch_evaluations_total", Kind: Counter, Sum: true, Help: "Results of watched queries that a " +
		"node computed or a gateway received."},
	{Stat: "watch_events", Name: "watch_events_total", Kind: Counter, Sum: true, Help: "Events sent to watchers, without heartbeats."},
	{Stat: "watch_coalesced", Name: "watch_coalesced_total", Kind: Counter, Sum: true, Help: "Events that combined several changes " +
		"for a slow watcher."},

	// end users
	{Stat: "end_user_requests_running", Help: "Requests of end users that run. Only a process that accepts their tokens has the metrics of end users."},
	{Stat: "end_user_requests_waiting", Help: "Requests of end users that wait for earlier requests of the same user."},
	{Stat: "end_user_wait_seconds", Name: "end_user_wait_seconds_total", Kind: Counter, Help: "Time that requests of end users have " +
		"waited for earlier requests of the same user. Request durations exclude it."},
	{Stat: "end_user_rejections_*", Name: "end_user_rejections_total", Label: "limit", Kind: Counter, Help: "Requests of end users that " +
		"got 429, by limit: requests, rows, watches, queue or wait."},

	// caches
	{Stat: "cache_hit_rate", Hidden: true, Help: "Percentage of queries that read nothing from disk."},
	{Stat: "cache_hits", Name: "queries_total", Label: "read", Value: "memory", Kind: Counter, Sum: true,
		Help: "Queries since the counters were reset, by whether they read the store on disk."},
	{Stat: "cache_misses", Name: "queries_total", Label: "read", Value: "disk", Kind: Counter, Sum: true,
		Help: "Queries since the counters were reset, by whether they read the store on disk."},
	{Stat: "cache_entries", Sum: true, Help: "Entries in all caches."},
	{Stat: "cache_bytes", Hidden: true, Sum: true, Help: "Memory used by all caches."},
	{Stat: "cache_max_bytes", Hidden: true, Sum: true, Help: "Maximum memory for all caches."},
	{Stat: "block_cache_hits", Name: "cache_hits_total", Label: "cache", Value: "blocks", Kind: Counter, Sum: true, Help: helpHits},
	{Stat: "block_cache_misses", Name: "cache_misses_total", Label: "cache", Value: "blocks", Kind: Counter, Sum: true, Help: helpMisses},
	{Stat: "block_cache_bytes", Name: "cache_bytes", Label: "cache", Value: "blocks", Sum: true, Help: helpUsed},
	{Stat: "block_cache_max_bytes", Name: "cache_max_bytes", Label: "cache", Value: "blocks", Sum: true, Help: helpMost},
	{Stat: "reply_cache_hits", Name: "cache_hits_total", Label: "cache", Value: "replies", Kind: Counter, Sum: true, Help: helpHits},
	{Stat: "reply_cache_misses", Name: "cache_misses_total", Label: "cache", Value: "replies", Kind: Counter, Sum: true, Help: helpMisses},
	{Stat: "reply_cache_stale", Name: "cache_stale_total", Label: "cache", Value: "replies", Kind: Counter, Sum: true,
		Help: "Lookups that found a response invalidated by a write."},
	{Stat: "reply_cache_bytes", Name: "cache_bytes", Label: "cache", Value: "replies", Sum: true, Help: helpUsed},
	{Stat: "reply_cache_max_bytes", Name: "cache_max_bytes", Label: "cache", Value: "replies", Sum: true, Help: helpMost},
	{Stat: "reply_cache_warmed", Name: "cache_warmed_entries", Label: "cache", Value: "replies", Sum: true, Help: "Entries loaded from " +
		"a file at startup."},

	// gateways
	{Stat: "node_count", Name: "gateway_nodes", Help: "Nodes known to the gateway."},
	{Stat: "nodes_up", Name: "gateway_nodes_up", Help: "Nodes that respond to the gateway."},
	{Stat: "retries", Name: "retries_total", Kind: Counter, Help: "Requests that were retried."},
	{Stat: "redirects", Name: "redirects_total", Kind: Counter, Help: "Requests that a node redirected to the master."},
	{Stat: "retries_over_budget", Name: "retries_over_budget_total", Kind: Counter, Help: "Requests that were not retried because the " +
		"retry budget was exhausted."},
	{Stat: "circuit_open", Name: "circuit_open_total", Kind: Counter, Help: "Requests sent to no node because all circuit " +
		"breakers were open."},
	{Stat: "hedges", Name: "hedges_total", Kind: Counter, Help: "Reads also sent to a second node because the first had not responded."},
}

const (
	helpHits   = "Cache hits, by cache."
	helpMisses = "Cache misses, by cache."
	helpUsed   = "Memory used, by cache."
	helpMost   = "Maximum memory, by cache."
)
