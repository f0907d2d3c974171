package metric

// declared is the table of metrics. TestDocumentedMetrics writes it to docs/metrics.md.
var declared = []Metric{
	// data
	{Stat: "uptime_seconds", Help: "Time since the process started."},
	{Stat: "applied_index", Help: "Index of the newest change of the log that queries see."},
	{Stat: "catalog_version", Help: "Version of the catalog of tables and indicators."},
	{Stat: "tables", Help: "Tables."},
	{Stat: "subjects", Help: "Subjects."},
	{Stat: "series", Help: "Pairs of a subject and a table that have reports."},
	{Stat: "reports", Help: "Reports, restatements included."},
	{Stat: "values", Help: "Values that are not missing."},
	{Stat: "columns_bytes", Help: "Memory of the newest reports."},
	{Stat: "history_bytes", Help: "Memory of the reports before the newest."},
	{Stat: "history_max_bytes", Help: "Greatest memory of the reports before the newest; 0 = as much as they need."},
	{Stat: "orders", Name: "sorted_indexes", Help: "Sorted indexes of topics and selections."},
	{Stat: "pasts", Name: "asof_views", Help: "Views of tables as of a date in the past."},
	{Stat: "orders_built", Name: "sorted_indexes_built_total", Kind: Counter, Help: "Sorted indexes that were built."},
	{Stat: "orders_bytes", Name: "sorted_indexes_bytes", Help: "Memory of sorted indexes and views of the past."},
	{Stat: "orders_max_bytes", Name: "sorted_indexes_max_bytes", Help: "Greatest memory of sorted indexes and views of the past."},
	{Stat: "rank_columns", Help: "Columns whose order over all subjects is kept, so that lists are ranked by it."},
	{Stat: "row_caches", Help: "Wide or large tables whose newest values are kept once more in one array, so that pages are read from it."},
	{Stat: "screen_columns_bytes", Help: "Memory of columns that are kept for screens."},
	{Stat: "memory_max_bytes", Help: "Limit of the memory of the process; 0 = none."},

	// log and cluster
	{Stat: "log_entries", Name: "log_entries_total", Kind: Counter, Help: "Entries that this node added to the log."},
	{Stat: "log_writes", Name: "log_writes_total", Kind: Counter, Help: "Writes in the entries that this node added to the log."},
	{Stat: "log_queued", Name: "log_queued_writes", Help: "Writes that wait for the log."},
	{Stat: "ready", Help: "1 if the node has caught up with its cluster."},
	{Stat: "term", Name: "raft_term", Help: "Term of the raft log; it grows with each election."},
	{Stat: "committed_index", Name: "raft_committed_index", Help: "Greatest index of the log that a majority of nodes has."},
	{Stat: "log_index", Name: "raft_last_index", Help: "Greatest index in the log of this node."},
	{Stat: "snapshot_index", Name: "raft_snapshot_index", Help: "Index up to which the newest snapshot goes."},
	{Stat: "lag", Name: "raft_lag_entries", Help: "Entries of the log by which the node is behind the master."},
	{Stat: "members", Name: "raft_members", Help: "Nodes of the cluster."},
	{Stat: "members_heard", Name: "raft_members_heard", Help: "Nodes of the cluster that this node has heard of lately."},
	{Stat: "voters", Name: "raft_voters", Help: "Nodes whose votes count."},
	{Stat: "rows_compared", Name: "rows_compared_total", Kind: Counter, Help: "Pieces of the rows that this node, as master, has compared on all nodes."},
	{Stat: "rows_differ", Help: "1 if the rows of this node differ from those of a majority, or, at the master, if nodes differ and no majority agrees."},
	{Stat: "data_replaced", Name: "data_replaced_total", Kind: Counter, Help: "How often the data of this node were replaced by those of another, since they were damaged or differed."},

	// disk
	{Stat: "disk_free_bytes", Help: "Free space of the file system of the data directory."},
	{Stat: "disk_total_bytes", Help: "Size of the file system of the data directory."},
	{Stat: "disk_reserve_bytes", Help: "Free space below which the node takes no writes."},
	{Stat: "disk_ballast_bytes", Help: "Space that is held ready for a start on a full disk."},
	{Stat: "disk_low", Help: "1 if the node takes no writes for want of space."},
	{Stat: "disk_slow", Help: "1 if the disk takes so long to sync that a master gives its role away."},
	{Stat: "disk_sync_seconds", Help: "Time that the disk took to sync lately."},
	{Stat: "disk_waiting_writes", Help: "Writes that wait for the disk."},
	{Stat: "scrub_rounds", Name: "scrub_rounds_total", Kind: Counter, Help: "Rounds in which all files were read against their checksums."},
	{Stat: "scrub_bytes", Name: "scrub_bytes_total", Kind: Counter, Help: "Bytes that were read against their checksums."},
	{Stat: "scrub_found", Name: "scrub_found_total", Kind: Counter, Help: "Damaged files that were found, those that were mended too."},
	{Stat: "damaged", Name: "data_damaged", Help: "1 if files of the store are damaged and not replaced yet."},
	{Stat: "disk_reads", Name: "store_reads_total", Kind: Counter, Help: "Reads of reports from the store on disk."},

	// connections of the native protocol
	{Stat: "connections", Sum: true, Help: "Connections of the native protocol."},
	{Stat: "max_connections", Sum: true, Help: "Greatest number of connections of the native protocol."},
	{Stat: "refused_connections", Name: "connections_refused_total", Label: "reason", Value: "limit", Kind: Counter, Sum: true,
		Help: "Connections that were closed by the server, by reason."},
	{Stat: "slow_connections", Name: "connections_refused_total", Label: "reason", Value: "slow", Kind: Counter, Sum: true,
		Help: "Connections that were closed by the server, by reason."},
	{Stat: "late_connections", Name: "connections_refused_total", Label: "reason", Value: "timeout", Kind: Counter, Sum: true,
		Help: "Connections that were closed by the server, by reason."},
	{Stat: "in_flight", Name: "in_flight_requests", Sum: true, Help: "Requests that wait for workers, the log or a node."},
	{Stat: "in_flight_bytes", Sum: true, Help: "Memory of the requests that wait."},
	{Stat: "queued_bytes", Name: "unread_reply_bytes", Sum: true, Help: "Memory of replies that clients have not read."},
	{Stat: "bytes_in", Name: "request_bytes_total", Kind: Counter, Sum: true, Help: "Bytes of requests of the native protocol."},
	{Stat: "bytes_out", Name: "reply_bytes_total", Kind: Counter, Sum: true, Help: "Bytes of replies of the native protocol."},
	{Stat: "panics", Name: "panics_total", Kind: Counter, Sum: true, Help: "Requests that failed inside the program; its log says where."},
	{Stat: "worker_requests", Name: "worker_requests_total", Kind: Counter, Sum: true, Help: "Requests that were not answered on an event loop."},
	{Stat: "requests_*", Name: "native_requests_total", Label: "operation", Kind: Counter, Sum: true, Help: "Requests of the native protocol by operation."},
	{Stat: "errors_*", Name: "native_errors_total", Label: "code", Kind: Counter, Sum: true, Help: "Errors that the native protocol answered, by code."},
	{Stat: "errors", Hidden: true, Kind: Counter, Sum: true, Help: "Errors of all codes."},
	{Stat: "total_requests", Hidden: true, Kind: Counter, Sum: true, Help: "Requests of all operations."},
	{Stat: "prepared_queries", Help: "Queries that clients have prepared."},
	{Stat: "prepared_bytes", Help: "Memory of prepared queries."},

	// caches
	{Stat: "cache_hit_rate", Hidden: true, Help: "Percentage of queries that read nothing from disk."},
	{Stat: "cache_hits", Name: "queries_total", Label: "read", Value: "memory", Kind: Counter, Sum: true,
		Help: "Queries since the counters were reset, by whether they read the store on disk."},
	{Stat: "cache_misses", Name: "queries_total", Label: "read", Value: "disk", Kind: Counter, Sum: true,
		Help: "Queries since the counters were reset, by whether they read the store on disk."},
	{Stat: "cache_entries", Sum: true, Help: "Entries of all caches."},
	{Stat: "cache_bytes", Hidden: true, Sum: true, Help: "Memory that all caches use."},
	{Stat: "cache_max_bytes", Hidden: true, Sum: true, Help: "Greatest memory of all caches."},
	{Stat: "block_cache_hits", Name: "cache_hits_total", Label: "cache", Value: "blocks", Kind: Counter, Sum: true, Help: helpHits},
	{Stat: "block_cache_misses", Name: "cache_misses_total", Label: "cache", Value: "blocks", Kind: Counter, Sum: true, Help: helpMisses},
	{Stat: "block_cache_bytes", Name: "cache_bytes", Label: "cache", Value: "blocks", Sum: true, Help: helpUsed},
	{Stat: "block_cache_max_bytes", Name: "cache_max_bytes", Label: "cache", Value: "blocks", Sum: true, Help: helpMost},
	{Stat: "reply_cache_hits", Name: "cache_hits_total", Label: "cache", Value: "replies", Kind: Counter, Sum: true, Help: helpHits},
	{Stat: "reply_cache_misses", Name: "cache_misses_total", Label: "cache", Value: "replies", Kind: Counter, Sum: true, Help: helpMisses},
	{Stat: "reply_cache_stale", Name: "cache_stale_total", Label: "cache", Value: "replies", Kind: Counter, Sum: true,
		Help: "Lookups that found an answer which a write had made invalid."},
	{Stat: "reply_cache_bytes", Name: "cache_bytes", Label: "cache", Value: "replies", Sum: true, Help: helpUsed},
	{Stat: "reply_cache_max_bytes", Name: "cache_max_bytes", Label: "cache", Value: "replies", Sum: true, Help: helpMost},
	{Stat: "reply_cache_warmed", Name: "cache_warmed_entries", Label: "cache", Value: "replies", Sum: true, Help: "Entries that were read from a file at the start."},

	// gateways
	{Stat: "node_count", Name: "gateway_nodes", Help: "Nodes that the gateway knows."},
	{Stat: "nodes_up", Name: "gateway_nodes_up", Help: "Nodes that answer the gateway."},
	{Stat: "retries", Name: "retries_total", Kind: Counter, Help: "Requests that were sent to a node again."},
	{Stat: "redirects", Name: "redirects_total", Kind: Counter, Help: "Requests that a node sent on to the master."},
	{Stat: "retries_over_budget", Name: "retries_over_budget_total", Kind: Counter, Help: "Requests that were not sent again, since too many had been."},
	{Stat: "circuit_open", Name: "circuit_open_total", Kind: Counter, Help: "Requests that no node was asked for, since all circuit breakers were open."},
	{Stat: "hedges", Name: "hedges_total", Kind: Counter, Help: "Reads that were sent to a second node, since the first did not answer."},
}

const (
	helpHits   = "Lookups that found what they looked for, by cache."
	helpMisses = "Lookups that found nothing, by cache."
	helpUsed   = "Memory that is used, by cache."
	helpMost   = "Greatest memory, by cache."
)
