package feeder

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// relatedGroups returns the groups of a feeder with polled subjects and replicated prices.
func relatedGroups(t *testing.T, c record.Client) (polled, replicated *group) {
	var feeds []*pipeline.Feed
	for _, o := range []pipeline.Options{{Name: "listing", Poll: time.Minute, Definition: record.Definition{ID: "id"}},
		{Name: "prices", Definition: record.Definition{References: "listing"}}} {
		o.Database, _ = sqldb.Parse("postgres://app@db/market") // it is never read
		o.From, o.Source, o.Heartbeat, o.Log = o.Name, "market", time.Second, slog.New(slog.DiscardHandler)
		f, err := pipeline.New(o, record.Cluster{Client: c, Retry: func(_ context.Context, call func() error) error { return call() }})
		if err != nil {
			t.Fatal(err)
		}
		feeds = append(feeds, f)
	}
	groups := groupsOf(feeds, feeds[0].Log)
	return groups[0], groups[1]
}

func claimRelated(t *testing.T, g *group, want error) *record.Writer {
	t.Helper()
	w, err := g.lead.Record.Claim(t.Context(), "")
	if err == nil {
		err = g.fenceRelated(t.Context())
	}
	if !errors.Is(err, want) {
		t.Fatalf("the claim of %s: %v, want %v", g.lead.Name, err, want)
	}
	return w
}

func TestAClaimFencesTheRelatedFeeds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &modelCluster{model: oracle.New()}
		polled, _ := relatedGroups(t, c)
		_, replicated := relatedGroups(t, c)
		listing := claimRelated(t, polled, nil)
		prices := claimRelated(t, replicated, nil)
		if err := listing.Renew(t.Context()); !errors.Is(err, protocol.ErrCursorMismatch) {
			t.Errorf("a write of the displaced feeder: %v", err)
		}
		polled.stepDown()
		time.Sleep(time.Minute)
		if err := prices.Renew(t.Context()); err != nil {
			t.Fatal(err)
		}
		claimRelated(t, polled, fault.ErrTakenOver)
		time.Sleep(time.Minute)
		claimRelated(t, polled, nil)
		if err := prices.Renew(t.Context()); !errors.Is(err, protocol.ErrCursorMismatch) {
			t.Errorf("a write after the lease: %v", err)
		}
	})
}

// slowCluster lets a write of subjects time out, and keeps it.
type slowCluster struct {
	modelCluster
	delayed *protocol.FeedWrite
}

func (s *slowCluster) Feed(ctx context.Context, w *protocol.FeedWrite, _ ...client.CallOption) (uint64, error) {
	if len(w.Subjects) == 0 {
		return s.modelCluster.Feed(ctx, w)
	}
	s.delayed = w
	return 0, context.DeadlineExceeded
}

func (s *slowCluster) Subjects(context.Context, *protocol.ListSubjects, *protocol.SubjectList, ...client.CallOption) error {
	return nil
}

func (s *slowCluster) Nodes() []client.NodeStatus { return nil }

func TestADelayedWriteCannotFollowARename(t *testing.T) {
	c := &slowCluster{modelCluster: modelCluster{model: oracle.New()}}
	polled, replicated := relatedGroups(t, c)
	listing := &pipeline.Session{Writer: claimRelated(t, polled, nil), Feed: polled.lead}
	claimRelated(t, replicated, nil).PutSubjects(t.Context(), &protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{{Subject: protocol.NewSubject("a")}}})
	if err := listing.FinishRenames(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, err := c.modelCluster.Feed(t.Context(), c.delayed); !errors.Is(err, protocol.ErrCursorMismatch) {
		t.Errorf("the delayed write: %v", err)
	}
}
