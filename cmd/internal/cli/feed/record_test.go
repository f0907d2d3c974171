package feed

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/sqldb"
	"github.com/kamaitachi/kamaitachi/protocol"
	node "github.com/kamaitachi/kamaitachi/server"
)

// contested is a node with the record of one feed.
type contested struct {
	*testing.T
	sdk    *client.Client
	source string // of a configuration file; "" = none
	// overtake runs once, just before the next write of the record is sent.
	overtake func()
}

func contest(t *testing.T, source string) *contested {
	c := &contested{T: t, source: source}
	n, err := node.Open(node.Options{Dir: t.TempDir(), Listen: "127.0.0.1:0", Logger: slog.New(slog.DiscardHandler)})
	c.must(err)
	t.Cleanup(func() { n.Close() })
	c.sdk, err = client.Connect(t.Context(), client.Options{Addresses: []string{n.Addr().String()},
		Trace: func(_ context.Context, op protocol.Op) (string, func(client.RequestStats)) {
			if op == protocol.OpFeed && c.overtake != nil {
				overtake := c.overtake
				c.overtake = nil
				overtake()
			}
			return "", nil
		}})
	c.must(err)
	t.Cleanup(func() { c.sdk.Close() })
	return c
}

func (c *contested) must(err error) {
	if c.Helper(); err != nil {
		c.Fatal(err)
	}
}

func (c *contested) feeder() *Feeder {
	db, err := sqldb.Parse("postgres://app@db/market") // it is never read
	c.must(err)
	f, err := New(Options{Name: "fin", Definition: Definition{Database: db, From: "reports", Source: c.source}, Client: c.sdk,
		Retry: func(_ context.Context, call func() error) error { return call() }, Heartbeat: time.Hour,
		Log: slog.New(slog.NewTextHandler(c.Output(), nil))})
	c.must(err)
	return f
}

func (c *contested) claim() *session {
	s, err := c.feeder().claim(c.Context(), "")
	c.must(err)
	return s
}

func (c *contested) advance(s *session) {
	next := s.cursor
	next.Position = "later"
	c.must(s.move(c.Context(), &protocol.FeedWrite{}, next))
}

func (c *contested) stored() *storedFeed {
	stored, err := c.feeder().load(c.Context())
	c.must(err)
	return stored
}

func release(ctx context.Context, s *session) { Groups([]*Feeder{s.Feeder}, s.o.Log)[0].release(ctx) }

func TestAFailureIsStoredWhileTheCursorAdvances(t *testing.T) {
	c := contest(t, "")
	running := c.claim()
	c.overtake = func() { c.advance(running) }
	c.feeder().recordFailure(t.Context(), errors.New("wrong password"))
	if s := c.stored(); s.LastError != "wrong password" || s.Cursor != running.expected {
		t.Errorf("the record is %+v", s.Feed)
	}
}

func TestAClaimContinuesFromTheNewestCursor(t *testing.T) {
	c := contest(t, "")
	running := c.claim()
	c.overtake = func() { c.advance(running) }
	if second, s := c.claim(), c.stored(); s.cursor.Owner != second.owner || s.cursor.Position != "later" {
		t.Errorf("the cursor is %s", s.Cursor)
	}
}

// A write that was canceled by the stop may still be applied.
func TestAFeedIsReleasedAfterALateWrite(t *testing.T) {
	c := contest(t, "market")
	stopped := c.claim()
	c.overtake = func() { c.advance(stopped) }
	release(t.Context(), stopped)
	if s := c.stored(); !s.cursor.Released || s.cursor.Position != "later" {
		t.Errorf("the cursor is %s", s.Cursor)
	}
}

func TestAnOvertakenWriteSparesTheNewOwner(t *testing.T) {
	for name, write := range map[string]func(*contested, *session){
		"release": func(c *contested, old *session) { release(c.Context(), old) },
		"failure": func(c *contested, _ *session) { c.feeder().recordFailure(c.Context(), errors.New("failed")) },
		"claim":   func(c *contested, _ *session) { _, _ = c.feeder().claim(c.Context(), "") },
	} {
		t.Run(name, func(t *testing.T) {
			c := contest(t, "market")
			old := c.claim()
			release(t.Context(), old)
			var standby *session
			c.overtake = func() { standby = c.claim() }
			write(c, old)
			if s := c.stored(); s.Cursor != standby.expected || s.LastError != "" {
				t.Errorf("the record is %+v", s.Feed)
			}
		})
	}
}

// A new session would find that a copy is required, and copy the truncated table.
func TestAStopOutranksASimultaneousRestart(t *testing.T) {
	c := contest(t, "")
	s, truncated := c.claim(), stopf("truncated")
	all := &team{sessions: []*session{s}}
	c.overtake = func() { all.cancel(errRestart) }
	if err := all.run(t.Context(), func(ctx context.Context) error { return s.requireCopy(ctx, truncated) }); !errors.Is(err, truncated) {
		t.Errorf("the session ends with: %v", err)
	}
}
