package server

import (
	"context"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// Reader answers queries: *engine.Engine in a real node, and engine.Reader where the store must not
// be read.
type Reader interface {
	Query(q protocol.Query, r *protocol.Result) error
	Prepare(q protocol.Query, r *protocol.Result) (*engine.Prepared, error)
	Execute(p *engine.Prepared, c *protocol.Change, r *protocol.Result) error
	Screen(ctx context.Context, q *protocol.Screen, r *protocol.ScreenResult) error
	PrepareScreen(ctx context.Context, q *protocol.Screen, r *protocol.ScreenResult) (*engine.PreparedScreen, error)
	ExecuteScreen(ctx context.Context, p *engine.PreparedScreen, c *protocol.ScreenChange, r *protocol.ScreenResult, each func() error) error
	Backtest(ctx context.Context, q *protocol.Backtest, r *protocol.ScreenResult, each func() error) error
	Explain(ctx context.Context, q *protocol.Explain, r *protocol.Explanation) error
	Groups(ctx context.Context, q *protocol.Groups, r *protocol.GroupList) error
}

// Engine is what a node needs of the engine: *engine.Engine in a real one.
type Engine interface {
	Reader
	NewLists() *engine.Lists
	Applied() uint64
	Epoch() uint64
	WaitApplied(ctx context.Context, index uint64) error
	Check(w *protocol.Write) error
	Preview(w *protocol.Write) (protocol.Removed, error)
	Subjects(q *protocol.ListSubjects, l *protocol.SubjectList) error
	Values(q *protocol.ListValues, l *protocol.ValueList) error
	Shadowed(p *protocol.PutSubjects) []string
	Catalog() *protocol.Catalog
	Imports() *protocol.ImportList
	Stats() engine.Stats
	HistoryStats() engine.HistoryStats
	TopicSize(topic string) int
	HasDerivedView(q protocol.Query, c *protocol.Change) bool
	AppendDependencies(dst []engine.Dependency, q protocol.Query) (_ []engine.Dependency, known bool)
	Unchanged(on []engine.Dependency, since uint64) bool
}

var _ Engine = (*engine.Engine)(nil)

// The methods below are what other fronts of the node (JSON over HTTP) call. They are safe for
// concurrent use. Reads fill the result that they are given, which borrows as protocol.Result says;
// the query may be reused once they return, the result's IDs then no more. Errors are
// *protocol.Error, or a context's.

// Applied returns the index of the newest write that reads see.
func (n *Node) Applied() uint64 { return n.engine.Applied() }

// WaitApplied returns when reads see the write of that index, or with the context's error.
func (n *Node) WaitApplied(ctx context.Context, index uint64) error {
	if err := n.open(ctx); err != nil {
		return err
	}
	return n.engine.WaitApplied(ctx, index)
}

// Barrier returns when reads see every write that any node had acknowledged before.
func (n *Node) Barrier(ctx context.Context) error {
	if err := n.open(ctx); err != nil {
		return err
	}
	return n.log.Barrier(ctx)
}

// Query answers a query.
func (n *Node) Query(ctx context.Context, q protocol.Query, r *protocol.Result) error {
	return n.calls().Query(ctx, q, r)
}

// Subjects lists subjects with their attributes.
func (n *Node) Subjects(ctx context.Context, q *protocol.ListSubjects, l *protocol.SubjectList) error {
	return n.calls().Subjects(ctx, q, l)
}

// Values lists topics or texts of tags, with how many subjects carry each.
func (n *Node) Values(ctx context.Context, q *protocol.ListValues, l *protocol.ValueList) error {
	return n.calls().Values(ctx, q, l)
}

// Screen answers which subjects satisfy a condition.
func (n *Node) Screen(ctx context.Context, q *protocol.Screen, r *protocol.ScreenResult) error {
	return n.calls().Screen(ctx, q, r)
}

// Backtest answers a screen at many dates: it fills r for one after the other, and calls each.
func (n *Node) Backtest(ctx context.Context, q *protocol.Backtest, r *protocol.ScreenResult, each func() error) error {
	return n.calls().Backtest(ctx, q, r, each)
}

// Explain answers why a screen has a subject, or has not.
func (n *Node) Explain(ctx context.Context, q *protocol.Explain, r *protocol.Explanation) error {
	return n.calls().Explain(ctx, q, r)
}

// Groups answers figures of groups of subjects.
func (n *Node) Groups(ctx context.Context, q *protocol.Groups, r *protocol.GroupList) error {
	return n.calls().Groups(ctx, q, r)
}

// Catalog answers which tables there are. What c points to is immutable.
func (n *Node) Catalog(ctx context.Context, c *protocol.Catalog) error {
	return n.calls().Catalog(ctx, c)
}

// Imports answers which imports are remembered.
func (n *Node) Imports(ctx context.Context, l *protocol.ImportList) error {
	return n.calls().Imports(ctx, l)
}

// Put writes reports and returns the index at which reads see them. So do the three below; none
// keeps anything of p.
func (n *Node) Put(ctx context.Context, p *protocol.Put) (uint64, error) {
	return n.calls().Put(ctx, p)
}

// Delete removes the reports of subjects.
func (n *Node) Delete(ctx context.Context, p *protocol.Delete) (uint64, error) {
	return n.calls().Delete(ctx, p)
}

// PutSubjects creates and changes subjects. It fills p.Shadowed where p asks for it.
func (n *Node) PutSubjects(ctx context.Context, p *protocol.PutSubjects) (uint64, error) {
	return n.calls().PutSubjects(ctx, p)
}

// PutTables creates tables and appends indicators to them.
func (n *Node) PutTables(ctx context.Context, p *protocol.PutTables) (uint64, error) {
	return n.calls().PutTables(ctx, p)
}

// Remove deletes by condition, or counts what it would delete.
func (n *Node) Remove(ctx context.Context, r *protocol.Remove) (protocol.Removed, error) {
	return n.calls().Remove(ctx, r)
}

// Rename gives a subject another key, or counts what it would move.
func (n *Node) Rename(ctx context.Context, r *protocol.Rename) (protocol.Removed, error) {
	return n.calls().Rename(ctx, r)
}

// Returns computes what a screen would have earned.
func (n *Node) Returns(ctx context.Context, q *protocol.Returns, p *protocol.Performance) error {
	return n.calls().Read(ctx, protocol.OpReturns, q, p)
}
