//go:build unix

package api_test

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/natstest"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestPagesUnderWritesEqualTheOracle(t *testing.T) {
	t.Parallel()
	beforeAndAfterRestart(t, testPages)
}

func testPages(t *testing.T, prepare func(*clustertest.Cluster)) {
	t.Parallel()
	t.Run("raft", func(t *testing.T) {
		t.Parallel()
		c := clustertest.Start(t, clustertest.Options{Args: []string{"-set", "memory.limit=768MiB"}})
		prepare(c)
		checkPages(t, c, protocol.PlacementUnknown)
	})
	t.Run("shards", func(t *testing.T) {
		t.Parallel()
		c := clustertest.New(t, clustertest.Options{})
		c.Shard(3, natstest.Start(t, 1).URLs()[0])
		c.StartEtcd()
		c.StartAll()
		c.AwaitShards(1)
		prepare(c)
		c.AwaitShards(1)
		checkPages(t, c, protocol.PlacementSplit)
	})
}

// market writes to a cluster, and gives the oracle the same writes up to an index.
type market struct {
	sdk     *client.Client
	model   *oracle.Model
	keys    []string
	pending []protocol.Entry
	index   uint64
}

func (m *market) write(t *rapid.T) (wait func()) {
	random, p := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "write"), 0)), &protocol.Put{Table: "px"}
	for _, i := range random.Perm(len(m.keys))[:15] {
		p.Reports = append(p.Reports, protocol.Report{Subject: m.keys[i], ReportDate: random.Int64N(3) * protocol.SecondsPerDay, Values: []float64{float64(random.IntN(20))}})
	}
	entry, done := protocol.Entry{Writes: []*protocol.Write{{Put: p}}}, make(chan error, 1)
	go func() {
		var err error
		if random.IntN(6) == 0 {
			entry.Writes[0] = &protocol.Write{Delete: &protocol.Delete{Table: "px", Subjects: []string{p.Reports[0].Subject}}}
			entry.Index, err = m.sdk.Delete(context.Background(), entry.Writes[0].Delete)
		} else {
			entry.Index, err = m.sdk.Put(context.Background(), p)
		}
		done <- err
	}()
	return func() {
		check(t, <-done)
		m.pending, m.index = append(m.pending, entry), entry.Index
	}
}

// expected returns all rows of a query at an index.
func (m *market) expected(t *rapid.T, q protocol.Message, index uint64, r protocol.Message) []string {
	for ; len(m.pending) > 0 && m.pending[0].Index <= index; m.pending = m.pending[1:] {
		check(t, m.model.Apply(m.pending[0].Index, m.pending[0].Writes[0]))
	}
	switch q := q.(type) {
	case *protocol.Screen:
		check(t, m.model.Screen(q, r.(*protocol.ScreenResult)))
	case *protocol.Groups:
		check(t, m.model.Groups(q, r.(*protocol.GroupList)))
	case protocol.Query:
		check(t, m.model.Query(q, r.(*protocol.Result)))
	}
	return rowsOf(r)
}

func rowsOf(response protocol.Message) (rows []string) {
	switch r := response.(type) {
	case *protocol.ScreenResult:
		for i, row := range r.Rows {
			rows = append(rows, fmt.Sprint(r.Total, row.Subject, r.Columns[0].Numbers[i]))
		}
	case *protocol.GroupList:
		for i, name := range r.Names {
			rows = append(rows, fmt.Sprint(r.Groups, name, r.Columns[0].Numbers[i]))
		}
	case *protocol.Result:
		for i, s := range r.Subjects {
			rows = append(rows, fmt.Sprint(r.IDs, s.Key, r.Value(i, 0), r.Heads[i].ReportDate))
		}
	}
	return rows
}

func checkPages(t *testing.T, c *clustertest.Cluster, placement protocol.Placement) {
	fronts := []*client.Client{connect(t, withGateway(c).Native, "")}
	for _, n := range c.Nodes {
		fronts = append(fronts, connect(t, n.Native, ""))
	}
	m := &market{sdk: c.Client(), model: oracle.New()}
	for i := range 40 {
		m.keys = append(m.keys, fmt.Sprint("s", i))
	}
	tables := &protocol.PutTables{Tables: []protocol.Table{{Name: "px", Cadence: protocol.CadenceDay, Placement: placement, Indicators: []protocol.Indicator{{ID: "close"}}}}}
	index, err := m.sdk.PutTables(t.Context(), tables)
	m.index = index
	check(t, err, m.model.Apply(index, &protocol.Write{Tables: tables}))
	rapid.Check(t, func(t *rapid.T) {
		kind, offset, size := rapid.IntRange(0, 2).Draw(t, "kind"), rapid.IntRange(0, 5).Draw(t, "offset"), rapid.IntRange(4, 20).Draw(t, "limit")
		least, order := rapid.IntRange(0, 20).Draw(t, "min"), protocol.Order(rapid.IntRange(0, 1).Draw(t, "order"))
		query := func(limit int, bound string, params protocol.Params) protocol.Message {
			s := protocol.Screen{Table: "px", Where: "close >= " + bound, Params: params, Offset: offset, Limit: limit,
				Columns: []protocol.ScreenColumn{{As: "x", Of: []string{"rank(close)", "count()", ""}[kind]}}, Sort: []protocol.ScreenKey{{Of: "x", Order: order}}}
			return []protocol.Message{&s, &protocol.Groups{Screen: s, By: "close"}, &protocol.Snapshot{Subjects: m.keys,
				View: protocol.View{Table: "px", IDs: []string{"close"}, With: protocol.WithReports}, Ranking: protocol.Ranking{Order: order, Offset: offset, Limit: limit}}}[kind]
		}
		q := query(size, "$min", protocol.Params(fmt.Sprintf(`{"min":%d}`, least)))
		empty := []protocol.Op{protocol.OpScreen, protocol.OpGroups, protocol.OpSnapshot}[kind].Operation().Reply
		var got []string
		var first uint64
		for cursor := ""; cursor != "" || first == 0; {
			front, r := fronts[rapid.IntRange(0, len(fronts)-1).Draw(t, "front")], empty()
			written := m.write(t) // while the page is computed
			next, err := front.Page(t.Context(), oracletest.RankingForSDK(q), cursor, r, client.AtLeast(m.index))
			written()
			check(t, err)
			if first = cmp.Or(first, *operation.Applied(r)); first != *operation.Applied(r) || next != "" && len(rowsOf(r)) != size {
				t.Fatalf("a page of index %d is %+v", first, r)
			}
			got, cursor = append(got, rowsOf(r)...), next
		}
		if want := m.expected(t, query(protocol.All, fmt.Sprint(least), ""), first, empty()); !slices.Equal(got, want) {
			t.Fatalf("the pages have\n%q, the oracle\n%q", got, want)
		}
	})
}
