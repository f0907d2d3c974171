package replicalag

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source"
)

// primary is a source that is no replica, and whose check fails with err.
type primary struct {
	source.Source
	err error
}

func (p *primary) Replica(context.Context, ...source.Relation) (*source.Replica, error) {
	return nil, p.err
}

// failingFeed returns a feed whose source cannot be checked yet.
func failingFeed() (*pipeline.Feed, *primary) {
	origin := &primary{err: errors.New("too many connections")}
	f := &pipeline.Feed{Record: &record.Record{}}
	f.Origin, f.Heartbeat, f.Log = origin, time.Second, slog.New(slog.DiscardHandler)
	return f, origin
}

func TestASourceIsLateUntilItsFirstCheckSucceeds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, origin := failingFeed()
		m, late := New(f), lateHeartbeats*f.Heartbeat+lateLag
		for range 3 {
			m.Recheck(t.Context())
			if m.Lag() < late || f.Record.Status.Lag() < late || m.unproven == "" {
				t.Fatalf("the lags are %v and %v for the reason %q, want at least %v", m.Lag(), f.Record.Status.Lag(), m.unproven, late)
			}
			time.Sleep(f.Heartbeat)
			late += f.Heartbeat
		}
		// Once the source is known to be no subscriber, another failure does not delay it.
		for _, origin.err = range []error{nil, origin.err} {
			m.Recheck(t.Context())
			if err := m.Count(t.Context(), &pipeline.Session{Writer: &record.Writer{}}, m.Lag()); err != nil || f.Record.Status.Lag() != 0 {
				t.Fatalf("after a check with the error %v, the lag is %v (%v)", origin.err, f.Record.Status.Lag(), err)
			}
			time.Sleep(recheckInterval)
		}
	})
}

func TestATrustedSourceNeedsNoCheck(t *testing.T) {
	f, _ := failingFeed()
	f.TrustReplica = true
	m := New(f)
	if m.Recheck(t.Context()); m.Lag() != 0 || f.Record.Status.Lag() != 0 {
		t.Errorf("the lags are %v and %v", m.Lag(), f.Record.Status.Lag())
	}
}
