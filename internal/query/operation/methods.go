package operation

import (
	"context"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// These methods pack the frequent operations into a Call. No layer repeats them: it embeds a
// Handler, or its caller converts its method Call to one. Other operations use Read.

// Call calls h.
func (h Handler) Call(ctx context.Context, c Call) (uint64, error) { return h(ctx, c) }

// Read executes an operation that has one response.
func (h Handler) Read(ctx context.Context, op protocol.Op, request, response protocol.Message) error {
	_, err := h(ctx, Call{Op: op, Request: request, Response: response})
	return err
}

func (h Handler) Query(ctx context.Context, q protocol.Query, r *protocol.Result) error {
	return h.Read(ctx, q.Op(), q, r)
}

func (h Handler) Subjects(ctx context.Context, q *protocol.ListSubjects, r *protocol.SubjectList) error {
	return h.Read(ctx, protocol.OpSubjects, q, r)
}

func (h Handler) Values(ctx context.Context, q *protocol.ListValues, r *protocol.ValueList) error {
	return h.Read(ctx, protocol.OpValues, q, r)
}

func (h Handler) Screen(ctx context.Context, q *protocol.Screen, r *protocol.ScreenResult) error {
	return h.Read(ctx, protocol.OpScreen, q, r)
}

func (h Handler) Explain(ctx context.Context, q *protocol.Explain, r *protocol.Explanation) error {
	return h.Read(ctx, protocol.OpExplain, q, r)
}

func (h Handler) Groups(ctx context.Context, q *protocol.Groups, r *protocol.GroupList) error {
	return h.Read(ctx, protocol.OpGroups, q, r)
}

func (h Handler) Backtest(ctx context.Context, q *protocol.Backtest, r *protocol.ScreenResult, each func() error) error {
	_, err := h(ctx, Call{Op: protocol.OpBacktest, Request: q, Response: r, Each: each})
	return err
}

func (h Handler) Catalog(ctx context.Context, r *protocol.Catalog) error {
	return h.Read(ctx, protocol.OpTables, protocol.Empty{}, r)
}

func (h Handler) Imports(ctx context.Context, r *protocol.ImportList) error {
	return h.Read(ctx, protocol.OpImports, protocol.Empty{}, r)
}

func (h Handler) Put(ctx context.Context, w *protocol.Put) (uint64, error) {
	return h(ctx, Call{Op: w.Op(), Request: w})
}

func (h Handler) Delete(ctx context.Context, w *protocol.Delete) (uint64, error) {
	return h(ctx, Call{Op: w.Op(), Request: w})
}

func (h Handler) PutTables(ctx context.Context, w *protocol.PutTables) (uint64, error) {
	return h(ctx, Call{Op: w.Op(), Request: w})
}

func (h Handler) Feed(ctx context.Context, w *protocol.FeedWrite) (uint64, error) {
	return h(ctx, Call{Op: w.Op(), Request: w})
}

func (h Handler) PutSubjects(ctx context.Context, w *protocol.PutSubjects) (uint64, error) {
	return h(ctx, Call{Op: w.Op(), Request: w, Response: &w.Shadowed})
}

func (h Handler) Remove(ctx context.Context, w *protocol.Remove) (done protocol.Removed, err error) {
	_, err = h(ctx, Call{Op: w.Op(), Request: w, Response: &done})
	return done, err
}

func (h Handler) Rename(ctx context.Context, w *protocol.Rename) (done protocol.Removed, err error) {
	_, err = h(ctx, Call{Op: w.Op(), Request: w, Response: &done})
	return done, err
}
