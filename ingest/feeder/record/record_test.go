package record

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server"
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
	n, err := server.Open(server.Options{Dir: t.TempDir(), Listen: "127.0.0.1:0", Logger: slog.New(slog.DiscardHandler)})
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

func (c *contested) feeder() *Record {
	db, err := sqldb.Parse("postgres://app@db/market") // it is never read
	c.must(err)
	return New(Options{Name: "fin", Definition: &Definition{Database: db, From: "reports", Source: c.source}, Heartbeat: time.Hour,
		Cluster: Cluster{Client: c.sdk, Retry: func(_ context.Context, call func() error) error { return call() }},
		Log:     slog.New(slog.NewTextHandler(c.Output(), nil))})
}

func (c *contested) claim() *Writer {
	s, err := c.feeder().Claim(c.Context(), "")
	c.must(err)
	return s
}

func (c *contested) advance(s *Writer) {
	next := s.Cursor
	next.Position = "later"
	c.must(s.move(c.Context(), &protocol.FeedWrite{}, next))
}

func (c *contested) stored() *Stored {
	stored, err := c.feeder().Load(c.Context())
	c.must(err)
	return stored
}

func TestAFailureIsStoredWhileTheCursorAdvances(t *testing.T) {
	c := contest(t, "")
	running := c.claim()
	c.overtake = func() { c.advance(running) }
	c.feeder().StoreFailure(t.Context(), errors.New("wrong password"))
	if s := c.stored(); s.LastError != "wrong password" || s.Cursor != running.expected {
		t.Errorf("the record is %+v", s.Feed)
	}
}

func TestAClaimContinuesFromTheNewestCursor(t *testing.T) {
	c := contest(t, "")
	running := c.claim()
	c.overtake = func() { c.advance(running) }
	if second, s := c.claim(), c.stored(); s.State.Owner != second.record.owner || s.State.Position != "later" {
		t.Errorf("the cursor is %s", s.Cursor)
	}
}

// A write that was canceled by the stop may still be applied.
func TestAFeedIsReleasedAfterALateWrite(t *testing.T) {
	c := contest(t, "market")
	stopped := c.claim()
	c.overtake = func() { c.advance(stopped) }
	stopped.record.Release(t.Context())
	if s := c.stored(); !s.State.Released || s.State.Position != "later" {
		t.Errorf("the cursor is %s", s.Cursor)
	}
}

func TestAnOvertakenWriteSparesTheNewOwner(t *testing.T) {
	for name, write := range map[string]func(*contested, *Writer){
		"release": func(c *contested, old *Writer) { old.record.Release(c.Context()) },
		"failure": func(c *contested, _ *Writer) { c.feeder().StoreFailure(c.Context(), errors.New("failed")) },
		"claim":   func(c *contested, _ *Writer) { _, _ = c.feeder().Claim(c.Context(), "") },
	} {
		t.Run(name, func(t *testing.T) {
			c := contest(t, "market")
			old := c.claim()
			old.record.Release(t.Context())
			var standby *Writer
			c.overtake = func() { standby = c.claim() }
			write(c, old)
			if s := c.stored(); s.Cursor != standby.expected || s.LastError != "" {
				t.Errorf("the record is %+v", s.Feed)
			}
		})
	}
}
