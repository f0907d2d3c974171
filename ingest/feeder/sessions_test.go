package feeder

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server"
)

// A new session would find that a copy is required, and copy the truncated table.
func TestAStopOutranksASimultaneousRestart(t *testing.T) {
	log, all := slog.New(slog.DiscardHandler), &group{}
	node, err := server.Open(server.Options{Dir: t.TempDir(), Listen: "127.0.0.1:0", Logger: log})
	must(t, err)
	defer node.Close()
	sdk, err := client.Connect(t.Context(), client.Options{Addresses: []string{node.Addr().String()},
		Trace: func(_ context.Context, op protocol.Op) (string, func(client.RequestStats)) {
			if op == protocol.OpFeed && all.cancel != nil { // just before the write of RequireCopy is sent
				all.cancel(fault.ErrRestart)
			}
			return "", nil
		}})
	must(t, err)
	defer sdk.Close()
	o := pipeline.Options{Name: "fin", Definition: record.Definition{From: "reports"}, Heartbeat: time.Hour}
	o.Database, err = sqldb.Parse("postgres://app@db/market") // it is never read
	must(t, err)
	f, err := Open(Options{Options: o}, sdk, log, nil)
	must(t, err)
	w, err := f.Record.Claim(t.Context(), "")
	must(t, err)
	all.sessions = []*pipeline.Session{{Writer: w, Feed: f}}
	truncated := fault.Stopf("truncated")
	if err := all.Supervise(t.Context(), func(ctx context.Context) error { return w.RequireCopy(ctx, truncated) }); !errors.Is(err, truncated) {
		t.Errorf("the session ends with: %v", err)
	}
}
