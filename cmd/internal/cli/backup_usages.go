package cli

import "github.com/kamaitachi/kamaitachi/internal/term/command"

// The texts of help and man pages for backups.

var backupText = command.Text{
	Name: "backup", Args: "[flags] PATH", Short: "back up all data of a running or stopped node",
	Long: "Writes all tables, subjects, attributes and reports (every declaration) at one index, with checksums. PATH is a new file,\n" +
		"s3://BUCKET/KEY, or a directory if it exists as one or ends with a slash. Writes continue during the backup.\nA backup that may lack " +
		"acknowledged writes fails without -allow-missing-writes.\n\nWith -keep, PATH " +
		"holds many backups. The oldest are removed only after the new one is verified. See docs/operate/backup.md.\n\nWith -db it reads the directory " +
		"of a stopped node, including the entries that are only in its Raft log, and prints what it\nincluded. It needs no cluster and " +
		"does not change the directory. A temporary copy of the store is created beside PATH.\n\nWith several shards it reads one " +
		"node of each, and merges their data beside PATH. The backup restores into any cluster.\nIt needs no NATS, and also reads " +
		"the directories of stopped shards (repeat -db), their checkpoints, or both. If the shards are at\ndifferent indexes, it prints " +
		"what may be inconsistent, and requires -allow-inconsistent.",
	FlagGroups: backupGroups,
	Examples: `
  kamaitachi backup monday.kama                        # from the node on this machine
  kamaitachi verify monday.kama
  kamaitachi restore -db data/master.db monday.kama       # see kamaitachi restore -h
  # These need other nodes, or S3:
  kamaitachi backup -addr 10.0.0.7:7080 /backups/monday/
  kamaitachi backup -keep 14 s3://bucket/backups       # for a timer
  kamaitachi backup -list s3://bucket/backups
  kamaitachi backup -db data/slave1.db survivor.kama      # from a stopped node
  kamaitachi backup -db shard0 -db shard1 all.kama     # from stopped shards
  kamaitachi backup -checkpoints s3://bucket/kamaitachi -config node.ini all.kama
`}

var restoreText = command.Text{
	Name: "restore", Args: "-db DIR PATH | -addr HOST:PORT PATH", Short: "restore a backup into a data directory or a running cluster",
	Long: "With -db, DIR becomes the data directory of a stopped node, under a new cluster id: start it as the first master of a " +
		"new\ncluster; the others join with empty directories and copy everything from it. With -addr, the data of a running cluster " +
		"are\nreplaced on all its nodes. PATH is fully verified first; a damaged backup changes nothing.\n\nA cluster on JetStream " +
		"needs -addr and checkpoint.location. It may have any number of shards, whatever PATH came from.\n\nWith -latest, PATH is a " +
		"destination of backup -keep. If its newest backup is empty, it replaces no data: name a backup by its\n" +
		"path. A backup of another cluster replaces data only if -cluster or its path names it.",
	Examples: `
  kamaitachi backup monday.kama
  kamaitachi restore -db data/master.db monday.kama
  # These need an empty cluster, or -force:
  kamaitachi restore -addr localhost:7080 monday.kama
  kamaitachi restore -addr localhost:7080 s3://bucket/monday.kama
  kamaitachi restore -addr localhost:7080 -latest s3://bucket/backups
`}

var verifyText = command.Text{
	Name: "verify", Args: "-db DIR | PATH", Short: "check a data directory or a backup",
	Long: "Reads every file in the data directory of a stopped node, or in the backup at PATH or s3://BUCKET/KEY, and lists any damage.",
	Examples: `
  kamaitachi backup monday.kama
  kamaitachi verify monday.kama
  # This needs a stopped node:
  kamaitachi verify -db data/master.db
`}
