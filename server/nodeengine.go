package server

import (
	"context"

	"github.com/kamaitachi/kamaitachi/internal/query/delays"
	"github.com/kamaitachi/kamaitachi/internal/query/impact"
	"github.com/kamaitachi/kamaitachi/internal/query/logstep"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// reader executes reads. It is the engine, or an engine.Reader where the store must not be read.
type reader interface {
	operation.Caller
	Query(q protocol.Query, r *protocol.Result) error
	Screen(ctx context.Context, q *protocol.Screen, r *protocol.ScreenResult) error
	PrepareScreen(ctx context.Context, q *protocol.Screen, r *protocol.ScreenResult) (*engine.PreparedScreen, error)
	ExecuteScreen(ctx context.Context, p *engine.PreparedScreen, c *protocol.ScreenChange, r *protocol.ScreenResult, each func() error) error
	Backtest(ctx context.Context, q *protocol.Backtest, r *protocol.ScreenResult, each func() error) error
}

// nodeEngine is all that a node needs of its engine, which is an *engine.Engine except in tests.
type nodeEngine interface {
	reader
	NewLists() *engine.Lists
	Applied() uint64
	Epoch() uint64
	WaitApplied(ctx context.Context, index uint64) error
	Check(w *protocol.Write) error
	Admit(ctx context.Context, w *protocol.Write, catchUp func(context.Context) error) error
	Subjects(q *protocol.ListSubjects, l *protocol.SubjectList) error
	Values(q *protocol.ListValues, l *protocol.ValueList) error
	StoredSubject(key string) (*protocol.Subject, []protocol.SubjectVersion)
	Shadowed(p *protocol.PutSubjects) []string
	Catalog() *protocol.Catalog
	Stats() engine.Stats
	HistoryStats() engine.HistoryStats
	TopicSize(topic string) int
	HasDerivedView(q protocol.Query, c *protocol.Change) bool
	AppendDependencies(dst []engine.Dependency, q protocol.Query) (_ []engine.Dependency, known bool)
	Unchanged(on []engine.Dependency, since uint64) bool
	Feeds() *protocol.FeedList
	Tracker() impact.Tracker
	Backlog() (table string, left bool)
	TableSettings(table string) *protocol.Table
	AppendClockState(dst []byte) (_ []byte, applied uint64, ok bool)
	Localize(w *protocol.Write) (*protocol.Write, error)

	// Of delayed data.
	JudgeCalendars(ctx context.Context) error
	LateTables() []protocol.TableDelay
	Delayed() bool
	Delays() *delays.Board
	TableStats() protocol.StatList

	// Of long writes.
	Divides(w *protocol.Write) bool
	Divide(ctx context.Context, w *protocol.Write, log logstep.Log) (*protocol.Write, error)
	NextPurge() *protocol.Write
	Unpurged() int

	// Of split tables.
	Partial(table string) bool
	ServeShard(ctx context.Context, q *protocol.ShardCall, r *protocol.ShardReply) error
	TryShard(q *protocol.ShardCall, r *protocol.ShardReply) bool
	NeedsSurvey(w *protocol.Write) bool
	Survey(ctx context.Context, w *protocol.Write) error
	Total(ctx context.Context, index uint64, w *protocol.Write) error
	PreviewAll(ctx context.Context, w *protocol.Write) (protocol.Removed, error)
}

// Engine returns the engine of a node that Open has returned. Writes must go through the node.
func (n *Node) Engine() *engine.Engine { return n.engine.(*engine.Engine) }
