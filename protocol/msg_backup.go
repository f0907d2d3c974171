package protocol

// MaxBackupPart bounds the bytes of one part of a backup, in either direction. It leaves room for
// the rest of the smallest frame that a node must take.
const MaxBackupPart = 512 << 10

// FeatureBackupTime is the feature of HELLO for Backup.Verified.
const FeatureBackupTime = "backup_time"

// Backup asks for a part of a backup: the bytes of an archive (package server/archive) of all that
// a node holds at one index. Parts are asked for in order.
type Backup struct {
	Session uint64 `wire:"session"` // 0 = begin a backup
	Offset  uint64 `wire:"offset"`  // of the part: that of the part before, again, or where it ended
	End     bool   `wire:"end"`     // the client has what it wants; no part is answered

	// A cluster with several shards is backed up shard by shard. Hold has every node keep its data
	// at one index, which the response carries instead of a part. At begins a backup of that data.
	Hold bool   `wire:"hold,feature=shards"`
	At   uint64 `wire:"at,feature=shards"`

	// Verified reports that a backup of the cluster with this id was stored and verified. The node
	// records the time, and sends no part. It excludes the other fields.
	Verified string `wire:"verified,feature=backup_time"`
}

// BackupPart answers Backup.
type BackupPart struct {
	Session uint64 `wire:"session"`
	Total   uint64 `wire:"total"`                       // bytes of all parts together
	Data    []byte `wire:"data,max=MaxBackupPart,copy"` // empty at the end
}

// What a Restore does.
const (
	RestoreWrite  = 0 // adds Data at Offset; Session 0 begins
	RestoreCommit = 1 // replaces the data of the whole cluster by what was sent
	RestoreCancel = 2 // forgets what was sent
)

// Restore sends a part of a backup to the node that orders writes, or says what becomes of the
// parts.
type Restore struct {
	Session uint64 `wire:"session"`                // 0 = begin
	Step    uint8  `wire:"step"`                   // RestoreWrite, RestoreCommit or RestoreCancel
	Offset  uint64 `wire:"offset"`                 // of Data: where the part before ended
	Data    []byte `wire:"data,max=MaxBackupPart"` // at most MaxBackupPart; borrowed from the payload when it was decoded
	Force   bool   `wire:"force"`                  // of the begin: also where the cluster holds subjects or reports
}

// RestoreState answers Restore.
type RestoreState struct {
	Session uint64 `wire:"session"`
}
