package destination

import (
	"context"
	"strings"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/ingest/check"
	"github.com/kamaitachi/kamaitachi/internal/query/feedstate"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Source is the data that the checks of the packages check and library read.
type Source interface {
	check.Source
	Screen(context.Context, *protocol.Screen, *protocol.ScreenResult) error
}

// SourceOf returns the data of a cluster for checks.
func SourceOf(c *client.Client, opts ...client.CallOption) Source {
	return remoteSource{c, opts}
}

// Source returns the cluster's data for checks. Its reads see all earlier writes.
func (r *Remote) Source() Source { return SourceOf(r.Client, client.Linearizable()) }

type remoteSource struct {
	client *client.Client
	opts   []client.CallOption
}

func (r remoteSource) Tables(ctx context.Context) ([]*protocol.Table, error) {
	var catalog protocol.Catalog
	err := Patiently(ctx, func() error { return r.client.Catalog(ctx, &catalog, r.opts...) })
	return catalog.Tables, err
}

func (r remoteSource) Subjects(ctx context.Context, q *protocol.ListSubjects, list *protocol.SubjectList) error {
	return Patiently(ctx, func() error { return r.client.Subjects(ctx, q, list, r.opts...) })
}

func (r remoteSource) Period(ctx context.Context, q *protocol.Period, result *protocol.Result) error {
	return Patiently(ctx, func() error { return r.client.Period(ctx, q, result, r.opts...) })
}

func (r remoteSource) Screen(ctx context.Context, q *protocol.Screen, result *protocol.ScreenResult) error {
	return Patiently(ctx, func() error { return r.client.Screen(ctx, q, result, r.opts...) })
}

func (r remoteSource) Feeding(ctx context.Context, table string) (fed, undated bool, err error) {
	var list protocol.FeedList
	err = Patiently(ctx, func() error { return r.client.Feeds(ctx, &list, r.opts...) })
	fed, undated = feeding(&list, table)
	return fed, undated, err
}

// Source has only the history that is loaded already, because the engine cannot load more for just
// a few subjects. It must not be used while writes are in flight.
func (l *Local) Source() Source { return localSource{l} }

type localSource struct{ *Local }

func (l localSource) Subjects(_ context.Context, q *protocol.ListSubjects, list *protocol.SubjectList) error {
	return l.engine.Subjects(q, list)
}

func (l localSource) Period(_ context.Context, q *protocol.Period, result *protocol.Result) error {
	loaded := *q
	if r := &loaded.Range; l.since.Given && (!r.From.Given || r.From.Seconds < l.since.Seconds) {
		if r.From = l.since; r.To.Given && r.To.Seconds < r.From.Seconds {
			result.Reset()
			return nil
		}
	}
	return l.engine.Query(&loaded, result)
}

func (l localSource) Screen(ctx context.Context, q *protocol.Screen, result *protocol.ScreenResult) error {
	return l.engine.Screen(ctx, q, result)
}

func (l localSource) Feeding(_ context.Context, table string) (fed, undated bool, err error) {
	fed, undated = feeding(l.engine.Feeds(), table)
	return fed, undated, nil
}

func feeding(list *protocol.FeedList, table string) (fed, undated bool) {
	for _, f := range list.Feeds {
		if f.Table == table { // the cursor shows dated-by only after a copy
			fed, undated = true, undated || feedstate.UndatedBefore(&f) != 0 || strings.Contains(f.Source, " -dated-by ")
		}
	}
	return fed, undated
}
