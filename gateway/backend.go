package gateway

import (
	"context"

	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Query asks the nodes for a result. Its subjects are interned.
func (g *Gateway) Query(ctx context.Context, q protocol.Query, r *protocol.Result) error {
	nodes, err := g.link.get()
	if err != nil {
		return err
	}
	if err := nodes.Query(ctx, q, r, transport.CallOptions{User: auth.UserOf(ctx)}); err != nil {
		return answered(err)
	}
	g.subjects.intern(r.Subjects)
	return nil
}

// Call passes any operation to the nodes. A write returns when all of them show it (see
// Gateway.spread). It is for the HTTP endpoints; other programs use the methods below.
func (g *Gateway) Call(ctx context.Context, c operation.Call) (applied uint64, err error) {
	nodes, err := g.link.get()
	if err != nil {
		return 0, err
	}
	if applied, err = nodes.Do(ctx, c, transport.CallOptions{User: auth.UserOf(ctx)}); err == nil && c.Op.Writes() {
		g.spread(ctx, applied)
	}
	return applied, answered(err)
}

func (g *Gateway) calls() operation.Handler { return g.Call }

// Subjects lists subjects with their attributes.
func (g *Gateway) Subjects(ctx context.Context, q *protocol.ListSubjects, l *protocol.SubjectList) error {
	return g.calls().Subjects(ctx, q, l)
}

// Values lists topics or texts of tags, with how many subjects carry each.
func (g *Gateway) Values(ctx context.Context, q *protocol.ListValues, l *protocol.ValueList) error {
	return g.calls().Values(ctx, q, l)
}

// Screen asks which subjects satisfy a condition.
func (g *Gateway) Screen(ctx context.Context, q *protocol.Screen, r *protocol.ScreenResult) error {
	return g.calls().Screen(ctx, q, r)
}

// Backtest answers a screen at many dates: it fills r for one after the other, and calls each.
func (g *Gateway) Backtest(ctx context.Context, q *protocol.Backtest, r *protocol.ScreenResult, each func() error) error {
	return g.calls().Backtest(ctx, q, r, each)
}

// Explain answers why a screen has a subject, or has not.
func (g *Gateway) Explain(ctx context.Context, q *protocol.Explain, r *protocol.Explanation) error {
	return g.calls().Explain(ctx, q, r)
}

// Groups answers figures of groups of subjects.
func (g *Gateway) Groups(ctx context.Context, q *protocol.Groups, r *protocol.GroupList) error {
	return g.calls().Groups(ctx, q, r)
}

// Returns computes what a screen would have earned.
func (g *Gateway) Returns(ctx context.Context, q *protocol.Returns, p *protocol.Performance) error {
	return g.calls().Read(ctx, protocol.OpReturns, q, p)
}

// Catalog answers which tables there are.
func (g *Gateway) Catalog(ctx context.Context, c *protocol.Catalog) error {
	return g.calls().Catalog(ctx, c)
}

// Imports answers which imports are remembered.
func (g *Gateway) Imports(ctx context.Context, l *protocol.ImportList) error {
	return g.calls().Imports(ctx, l)
}

// Put writes reports and returns the index at which reads see them.
func (g *Gateway) Put(ctx context.Context, w *protocol.Put) (uint64, error) {
	return g.calls().Put(ctx, w)
}

// Delete removes the reports of subjects.
func (g *Gateway) Delete(ctx context.Context, w *protocol.Delete) (uint64, error) {
	return g.calls().Delete(ctx, w)
}

// PutTables creates tables and appends indicators to them.
func (g *Gateway) PutTables(ctx context.Context, w *protocol.PutTables) (uint64, error) {
	return g.calls().PutTables(ctx, w)
}

// PutSubjects creates and changes subjects. It fills w.Shadowed where w asks for it.
func (g *Gateway) PutSubjects(ctx context.Context, w *protocol.PutSubjects) (uint64, error) {
	return g.calls().PutSubjects(ctx, w)
}

// Remove deletes by condition, or counts what it would delete.
func (g *Gateway) Remove(ctx context.Context, w *protocol.Remove) (done protocol.Removed, err error) {
	return g.calls().Remove(ctx, w)
}

// Rename gives a subject another key, or counts what it would move.
func (g *Gateway) Rename(ctx context.Context, w *protocol.Rename) (done protocol.Removed, err error) {
	return g.calls().Rename(ctx, w)
}

// Feed applies the changes of a feed and moves its cursor.
func (g *Gateway) Feed(ctx context.Context, w *protocol.FeedWrite) (uint64, error) {
	return g.Call(ctx, operation.Call{Op: w.Op(), Request: w})
}

// Feeds lists the feeds.
func (g *Gateway) Feeds(ctx context.Context, l *protocol.FeedList) error {
	return g.calls().Read(ctx, protocol.OpFeeds, protocol.Empty{}, l)
}
