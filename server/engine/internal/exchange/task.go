package exchange

import (
	"context"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
)

// TaskKind says what a coordinator asks of a shard.
type TaskKind int

// The kinds of task. Their numbers are part of the protocol.
const (
	// SurveyTask is a question about a write or a calendar, which package survey answers.
	SurveyTask TaskKind = iota
	// ReadTask is a shard's part of a read, which package scatter runs.
	ReadTask
)

// version returns the version that this program speaks. Other releases have further kinds of read.
func (t TaskKind) version() Version {
	if t == SurveyTask {
		return Surveys
	}
	return Reads
}

// Task is the header of each request to a shard. Only reads use the fields after Index.
type Task struct {
	Kind TaskKind
	// Index is the log index that the shard must have applied.
	Index uint64

	// NextChange is the time at which the next version of a dated attribute begins. Two roots of
	// one index have the same attributes if they agree on this time.
	NextChange int64
	// Now is the coordinator's time, in UTC seconds.
	Now int64
	// ZoneDays holds the coordinator's day in each market zone of the catalog. It is empty until
	// all nodes have the write level of market zones.
	ZoneDays []int64
}

// encode returns the request that starts the task on a shard.
func (t *Task) encode(shard int, body []byte) []byte {
	const headerBytes = 48
	w := make(partial.Writer, 0, headerBytes+len(body))
	w.Int(int(t.Kind.version()))
	w.Int(shard)
	w.Int(int(t.Kind))
	w.Uint64(t.Index)
	w.Int64(t.NextChange)
	w.Int64(t.Now)
	w.Bytes(body)
	for _, day := range t.ZoneDays {
		w.Int64(day)
	}
	return w
}

// DecodeTask reads a request that Links.Start has sent to a shard. It declines a request of another
// version.
func DecodeTask(request []byte) (shard int, t Task, body []byte, err error) {
	r := partial.NewReader(request)
	// The first three fields are the same in all versions.
	version, shard, kind := Version(r.Int()), r.Int(), TaskKind(r.Int())
	if version != kind.version() {
		return 0, t, nil, kind.version().Decline(version)
	}
	t = Task{Kind: kind, Index: r.Uint64(), NextChange: r.Int64(), Now: r.Int64()}
	body = r.Bytes()
	for r.More() && len(t.ZoneDays) < protocol.MaxTables {
		t.ZoneDays = append(t.ZoneDays, r.Int64())
	}
	return shard, t, body, r.Close()
}

// Links connects a node to the other shards, as a coordinator and as a shard.
type Links struct {
	// Peers reaches the other nodes. While it is nil, all other shards are unavailable.
	Peers Caller
	// Sessions holds this node's parts of the tasks that other nodes coordinate.
	Sessions Sessions
}

// Start starts a task on one node of each of some other shards. The caller becomes its coordinator,
// and must close the Exchange.
func (l *Links) Start(ctx context.Context, t Task, shards []int, body []byte) *Exchange {
	return l.Sessions.Open(ctx, l.Peers, shards, func(shard int) []byte { return t.encode(shard, body) })
}
