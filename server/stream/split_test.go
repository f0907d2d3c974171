package stream_test

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/wait"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server"
)

// overtaken is a driver that can withhold records until its node appends one.
type overtaken struct {
	delaying
	untilAppend atomic.Bool
}

func (o *overtaken) Append(ctx context.Context, data []byte) (uint64, error) {
	if o.untilAppend.Swap(false) {
		defer o.gate.Unlock()
	}
	return o.Driver.Append(ctx, data)
}

// serveTwoShards returns a node of each of two shards with the split table px, and the driver of
// the second.
func (w *world) serveTwoShards(change ...func([]server.Options)) ([]*server.Node, *overtaken) {
	var peers atomic.Pointer[[]server.Peer]
	peers.Store(new([]server.Peer))
	options := []server.Options{w.serverOptions(), w.serverOptions()}
	for shard, o := range options {
		o.Stream.Shard, o.Stream.Shards, o.Stream.Peers = shard, len(options), func() []server.Peer { return *peers.Load() }
	}
	for _, f := range change {
		f(options)
	}
	d := &overtaken{delaying: delaying{Driver: options[1].Stream.Driver}}
	options[1].Stream.Driver = d
	nodes := w.serve(options...)
	var list []server.Peer
	for shard, n := range nodes {
		list = append(list, server.Peer{Node: n.NodeID(), Native: n.Addr().String(), Shard: shard})
	}
	peers.Store(&list)
	w.setTable(nodes[0], protocol.Table{Placement: protocol.PlacementSplit, Cadence: protocol.CadenceDay, Indicators: finance[0].Indicators})
	return nodes, d
}

func (w *world) setTable(n *server.Node, t protocol.Table) {
	t.Name = "px"
	_, err := n.PutTables(w.Context(), &protocol.PutTables{Tables: []protocol.Table{t}})
	w.must(err)
}

// putOfShard returns a report of one day for each of some subjects of a shard of two.
func putOfShard(shard, subjects int, day int64) *protocol.Put {
	p := &protocol.Put{Table: "px"}
	for i := 0; len(p.Reports) < subjects; i++ {
		if key := fmt.Sprint("k", i); int(protocol.SlotOf(key))%2 == shard {
			p.Reports = append(p.Reports, protocol.Report{Subject: key, ReportDate: day * protocol.SecondsPerDay, Values: []float64{1}})
		}
	}
	return p
}

func TestWritesToASplitTableThroughNodes(t *testing.T) {
	w, ctx := trial(t), t.Context()
	nodes, second := w.serveTwoShards()
	const crowd = 2_100 // three batches of a retention
	id, recent, old := protocol.ImportID{1}, putOfShard(0, 3, 100), putOfShard(1, crowd, 1)
	for i, p := range []*protocol.Put{recent, old} {
		p.Import, p.Undoable = id, true
		_, err := nodes[1-i].Put(ctx, p)
		w.must(err)
	}
	// On a busy machine, the second shard applies its crowd for longer than a query waits.
	w.must(nodes[1].WaitApplied(ctx, nodes[0].Applied()))
	var imports protocol.ImportList
	if w.must(nodes[0].Imports(ctx, &imports)); len(imports.Imports) != 1 || imports.Imports[0].Created != crowd+3 {
		t.Errorf("the imports are %+v", imports)
	}
	stored := func() int {
		counted, err := nodes[0].Remove(ctx, &protocol.Remove{Kind: protocol.RemoveReports, Table: "px", Dry: true})
		w.must(err)
		return counted.Reports
	}
	if n := stored(); n != crowd+3 {
		t.Errorf("a dry run counts %d reports", n)
	}

	// The second node appends a mistaken date before it knows of the retention.
	second.hold()
	w.setTable(nodes[0], protocol.Table{Keep: "30d"})
	second.untilAppend.Store(true)
	_, err := nodes[1].Put(ctx, &protocol.Put{Table: "px", Reports: []protocol.Report{{Subject: "new", ReportDate: 1 << 33}}})
	w.wantError(err, protocol.ErrBadRequest, "far ahead")

	wait.Until(w, "the second shard has dropped its expired reports", func() bool { return stored() == 3 })
	undone, err := nodes[1].Remove(ctx, &protocol.Remove{Kind: protocol.RemoveImport, Import: id, Undo: true})
	if err != nil || undone.Reports != 3 || undone.Subjects != crowd+3 || stored() != 0 {
		t.Errorf("the undo did %+v: %v", undone, err)
	}
}
