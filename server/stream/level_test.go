package stream_test

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/base/upgradehold"
	"github.com/kamaitachi/kamaitachi/internal/test/wait"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server"
	"github.com/kamaitachi/kamaitachi/server/replica"
	"github.com/kamaitachi/kamaitachi/server/stream"
)

// nextRelease has a new kind of write: one that defines the table "new".
var nextRelease = replica.Release{Level: replica.BaseLevel + 1, IsNewKind: func(w *protocol.Write) bool {
	return w.Tables != nil && slices.ContainsFunc(w.Tables.Tables, func(t protocol.Table) bool { return t.Name == "new" })
}}

func (w *world) define(n *server.Node, table string) error {
	_, err := n.PutTables(w.Context(), &protocol.PutTables{Tables: []protocol.Table{{Name: table}}})
	return err
}

// reopen restarts a node with other options, at its address.
func (w *world) reopen(n *server.Node, o server.Options) *server.Node {
	o.Listen = n.Addr().String()
	w.must(n.Close())
	o.Stream.Driver = w.newDriver()
	return w.serve(o)[0]
}

func TestANewKindOfWriteWaitsForAllNodes(t *testing.T) {
	w := trial(t)
	var options []server.Options
	nodes, _ := w.serveTwoShards(func(all []server.Options) {
		all[0].Log.Release.Level, all[1].Log.Release.Level = replica.BaseLevel, replica.BaseLevel
		options = all
	})
	options[0].Log.Release = nextRelease
	nodes[0] = w.reopen(nodes[0], options[0])
	w.wantError(w.define(nodes[0], "new"), protocol.ErrUnsupported, "too old", nodes[1].Addr().String())

	options[1].Log.Release, options[1].HoldRelease = nextRelease, string(upgradehold.Previous)
	nodes[1] = w.reopen(nodes[1], options[1])
	for _, n := range nodes {
		wait.Until(w, "the hold is reported", func() bool { return !errors.Is(w.define(n, "new"), protocol.ErrUnavailable) })
		w.wantError(w.define(n, "new"), protocol.ErrUnsupported, "is held at release")
	}
	w.must(nodes[0].Barrier(w.Context()))
	if tables := nodes[0].Engine().Catalog().Tables; len(tables) != 2 {
		t.Errorf("a rejected write has changed the catalog: %+v", tables)
	}

	address := nodes[1].Addr().String()
	w.must(nodes[1].Close())
	w.wantError(w.define(nodes[0], "new"), protocol.ErrUnavailable, "does not respond")
	w.must(w.define(nodes[0], "plain"))
	options[1].HoldRelease, options[1].Listen, options[1].Stream.Driver = "", address, w.newDriver()
	nodes[1] = w.serve(options[1])[0]
	wait.Until(w, "the level is enabled", func() bool { return w.define(nodes[0], "new") == nil })

	// The level stays allowed without the other node, also after an ordinary write and a restart.
	w.must(errors.Join(w.define(nodes[0], "later"), nodes[1].Close()))
	w.must(w.define(w.reopen(nodes[0], options[0]), "new"))
}

// strict reports whether a node rejects a write of two different rows for one report.
func (w *world) strict(n *server.Node) bool {
	rows := []protocol.Report{{Subject: "a", Values: []float64{1}}, {Subject: "a", Values: []float64{2}}}
	_, err := n.Put(w.Context(), &protocol.Put{Table: "px", Reports: rows})
	if !errors.Is(err, protocol.ErrBadRequest) {
		w.must(err)
	}
	return err != nil
}

func TestANewClusterHasItsLevelWhileANodeIsDown(t *testing.T) {
	w := trial(t)
	nodes, _ := w.serveTwoShards(func(all []server.Options) {
		all[0].Log.Release, all[1].Log.Release = nextRelease, nextRelease
	})
	w.must(nodes[1].Close())
	w.must(w.define(nodes[0], "new"))
}

func TestAHeldClusterFollowsTheRulesOfTheBaseLevel(t *testing.T) {
	w := trial(t)
	nodes, _ := w.serveTwoShards(holdNextRelease)
	if !w.strict(nodes[0]) || !w.strict(nodes[1]) {
		t.Error("a held cluster follows the rules of an earlier level")
	}
}

// holdNextRelease makes all nodes those of nextRelease, and holds their upgrade.
func holdNextRelease(all []server.Options) {
	for i := range all {
		all[i].Log.Release, all[i].HoldRelease = nextRelease, string(upgradehold.Previous)
	}
}

func TestAClusterEnablesItsLevelWhenItsLastHoldEnds(t *testing.T) {
	w := trial(t)
	var options []server.Options
	var enabled atomic.Bool
	nodes, _ := w.serveTwoShards(holdNextRelease, func(all []server.Options) {
		for i := range all {
			all[i].Logger = slog.New(slog.NewTextHandler(levelWatcher{&enabled}, nil))
		}
		options = all
	})
	for i := range nodes {
		if enabled.Load() {
			t.Fatal("a held cluster has enabled the level")
		}
		options[i].HoldRelease = ""
		nodes[i] = w.reopen(nodes[i], options[i])
	}
	wait.Until(w, "the level is enabled without a write that needs it", enabled.Load)
}

// levelWatcher is a log that notes whether a node has enabled a write level.
type levelWatcher struct{ enabled *atomic.Bool }

func (l levelWatcher) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte("a write level is enabled")) {
		l.enabled.Store(true)
	}
	return len(line), nil
}

func TestTheFirstCatalogDoesNotWaitForOtherShards(t *testing.T) {
	w := trial(t)
	o := w.serverOptions()
	o.Stream.Shards, o.Log.Release, o.Catalog = 2, nextRelease, []protocol.Table{{Name: "new"}}
	if tables := w.serve(o)[0].Engine().Catalog().Tables; len(tables) != 1 {
		t.Errorf("the catalog is %+v", tables)
	}
}

// unstamped is the driver of a program whose records have no write level.
type unstamped struct{ stream.Driver }

func withoutLevel(record []byte) []byte {
	clear(record[atLevel : atLevel+2])
	return reseal(record)
}

func (u unstamped) Begin(ctx context.Context, record []byte) error {
	return u.Driver.Begin(ctx, withoutLevel(record))
}

func (u unstamped) Append(ctx context.Context, record []byte) (uint64, error) {
	return u.Driver.Append(ctx, withoutLevel(record))
}

// serveTooOld begins a stream with a node below the base level, and returns it with its failure.
func (w *world) serveTooOld() (*server.Node, <-chan error) {
	o, failed := w.serverOptions(), make(chan error, 1)
	o.Log.Release.Level, o.Stream.Driver = replica.BaseLevel-1, unstamped{o.Stream.Driver}
	o.Stream.OnFailure = func(err error) { failed <- err }
	return w.serve(o)[0], failed
}

func TestANodeIsNotReadyWhileOneThatIsTooOldRuns(t *testing.T) {
	w := trial(t)
	old, _ := w.serveTooOld()
	o, address := w.serverOptions(), old.Addr().String()
	o.Stream.Peers = func() []server.Peer { return []server.Peer{{Node: old.NodeID(), Native: address}} }
	n, err := server.Open(o)
	w.must(err)
	defer n.Close()
	want := upgradehold.ExplainTooOld("the node at " + address)
	wait.Until(w, "the refusal", func() bool {
		_, replication := n.Readiness()
		return replication != nil && replication.Error() == want
	})
	w.wantError(w.define(n, "refused"), protocol.ErrUnavailable, want)
	w.must(w.define(old, "continues"))

	w.must(old.Close())
	wait.Until(w, "the node is ready", n.Ready)
	w.must(w.define(n, "accepted"))
}

func TestAnUnlistedNodeThatIsTooOldStopsAtTheFirstRecord(t *testing.T) {
	w := trial(t)
	old, failed := w.serveTooOld()
	before := old.Applied()
	w.must(w.define(w.serve(w.serverOptions())[0], "plain"))
	wait.Until(w, "the old node stops", func() bool { return len(failed) > 0 })
	w.wantError(<-failed, stream.ErrNewer, "write level", "upgrade this node")
	if old.Applied() != before {
		t.Errorf("it went from index %d to %d", before, old.Applied())
	}
}
