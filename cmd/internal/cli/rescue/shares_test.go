package rescue_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/rescue"
	"github.com/kamaitachi/kamaitachi/internal/test/wait"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/backup"
	"github.com/kamaitachi/kamaitachi/server/engine"
	"github.com/kamaitachi/kamaitachi/server/state"
	"github.com/kamaitachi/kamaitachi/server/store"
	"github.com/kamaitachi/kamaitachi/server/stream/checkpoint"
)

type history = []*protocol.Write

var (
	silent    = store.Options{Logger: slog.New(slog.DiscardHandler)}
	clusterID = strings.Repeat("c", 32)
	// Subjects of the shards 0 and 1 of 2.
	zero, one = keyOn("a", 0), keyOn("b", 1)
)

func keyOn(key string, shard uint16) string {
	for protocol.SlotOf(key)%2 != shard {
		key += "x"
	}
	return key
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func openState(t *testing.T, dir string) *state.State {
	st, err := state.Open(dir, silent, engine.Options{NoSync: true})
	check(t, err)
	return st
}

// shareDir returns the directory of a node that has applied some writes.
func shareDir(t *testing.T, cluster string, share protocol.Share, writes history) string {
	dir := t.TempDir()
	st := openState(t, dir)
	check(t, errors.Join(st.Adopt(cluster), st.SetShare(share), st.SetMember()))
	for _, w := range writes {
		outcomes, err := st.Apply(st.Applied()+1, history{w})
		check(t, errors.Join(append(outcomes, err)...))
	}
	check(t, st.Close())
	return dir
}

func define(name string, placement protocol.Placement, ids ...string) *protocol.Write {
	table := protocol.Table{Name: name, Placement: placement}
	for _, id := range ids {
		table.Indicators = append(table.Indicators, protocol.Indicator{ID: id})
	}
	return &protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{table}}}
}

// both writes one report of zero and of one, as an import.
func both(table string, values ...float64) *protocol.Write {
	return &protocol.Write{Put: &protocol.Put{Table: table, Import: protocol.ImportID{1}, Undoable: true,
		Reports: []protocol.Report{{Subject: zero, Values: values}, {Subject: one, Values: values}}}}
}

func fed(name, table, from, to string) *protocol.Write {
	return &protocol.Write{Feed: &protocol.FeedWrite{Name: name, Expected: from, Cursor: to, Put: protocol.Put{Table: table}}}
}

// rescueOf backs up what collect adds, and returns the warnings and the restored data as text.
func rescueOf(t *testing.T, collect func(*rescue.Shares) error) (warnings, data string) {
	path, dir := filepath.Join(t.TempDir(), "b.kama"), t.TempDir()
	shares, err := rescue.NewShares(path, func(text string) { warnings += text + "\n" })
	check(t, err)
	defer shares.Close()
	check(t, collect(shares))
	shares.Compare()
	_, err = shares.Backup(t.Context(), "test")
	check(t, err)
	_, _, err = backup.RestoreDir(path, dir, false)
	check(t, err)
	st := openState(t, dir)
	defer st.Close()
	for _, table := range st.Tables() {
		check(t, st.Store().EachSeries(table.Number, func(subject string, _ protocol.Stamp, rows []protocol.Report) error {
			data += fmt.Sprintf("%s.%.1s%v ", table.Name, subject, rows[0].Values)
			return nil
		}))
	}
	feeds, err := st.Store().Feeds()
	check(t, err)
	for _, f := range feeds {
		data += f.Name + "@" + f.Cursor + " "
	}
	return warnings, data + fmt.Sprint("imports=", len(st.Engine().Imports().Imports))
}

var begun = history{define("fin", 0, "v"), define("px", protocol.PlacementSplit, "v", "w"), both("fin", 1), both("px", 2, 3), fed("f", "px", "", "1")}

func TestAShardThatIsBehindKeepsItsReports(t *testing.T) {
	remove := func(r protocol.Remove) *protocol.Write { return &protocol.Write{Remove: &r} }
	rename := func(from, to string) *protocol.Write {
		return &protocol.Write{Rename: &protocol.Rename{From: from, To: to}}
	}
	dropped := history{{Feed: &protocol.FeedWrite{Name: "f", Drop: true, Put: protocol.Put{Table: "px"}}}, remove(protocol.Remove{Kind: protocol.RemoveTable, Table: "px"})}
	for _, c := range []struct {
		name          string
		missed        history // by shard 0
		warning, want string
	}{
		{"nothing", nil, "", "fin.a[1] fin.b[1] px.a[2 3] px.b[2 3] f@1 imports=1"},
		{"reports", history{both("fin", 4), both("px", 5, 6)}, "lacks the records 6 to 7", "fin.a[4] fin.b[4] px.a[2 3] px.b[5 6] f@1 imports=0"},
		{"feeds", history{fed("f", "px", "1", "2"), fed("g", "fin", "", "7"), fed("h", "px", "", "1")}, `"h" loses its cursor`,
			"fin.a[1] fin.b[1] px.a[2 3] px.b[2 3] f@1 g@7 imports=0"},
		{"a split", history{define("fin", protocol.PlacementSplit), both("fin", 4)}, "change of the catalog",
			"fin.a[1] fin.b[4] px.a[2 3] px.b[2 3] f@1 imports=0"},
		{"a deleted indicator", history{remove(protocol.Remove{Kind: protocol.RemoveIndicator, Table: "px", Indicator: "v"})}, "change of the catalog",
			"fin.a[1] fin.b[1] px.a[NaN 3] px.b[NaN 3] f@1 imports=0"},
		{"a reused number", slices.Concat(dropped, history{define("new", protocol.PlacementSplit, "v"), both("new", 9)}), "change of the catalog",
			"fin.a[1] fin.b[1] new.b[9] imports=0"},
		{"a reused name", slices.Concat(dropped, history{define("px", protocol.PlacementSplit, "w")}), "change of the catalog",
			"fin.a[1] fin.b[1] px.a[3] imports=0"},
		{"a rename", history{rename(zero, "c")}, "keep their old keys", "fin.b[1] fin.c[1] px.a[2 3] px.b[2 3] f@1 imports=0"},
		{"a reused key", history{both("px", 5, 6), rename(zero, "c"), rename(one, zero)}, "other subjects now have their keys",
			"fin.a[1] fin.c[1] px.a[5 6] f@1 imports=0"},
	} {
		t.Run(c.name, func(t *testing.T) {
			warnings, got := rescueOf(t, func(s *rescue.Shares) error {
				add := func(shard int, writes history) error {
					return s.AddDir(t.Context(), shareDir(t, clusterID, protocol.NewShare(shard, 2), writes))
				}
				return errors.Join(add(0, begun[:1]), add(0, begun), add(1, slices.Concat(begun, c.missed)), add(1, begun[:1]))
			})
			if got != c.want || !strings.Contains(warnings, c.warning) || c.warning == "" && warnings != "" {
				t.Errorf("got  %s\nwant %s\nand %q in:\n%s", got, c.want, c.warning, warnings)
			}
		})
	}
}

func TestSharesOfOtherClustersAreRejected(t *testing.T) {
	warnings, got := rescueOf(t, func(s *rescue.Shares) error {
		check(t, s.AddDir(t.Context(), shareDir(t, clusterID, protocol.NewShare(1, 2), begun)))
		check(t, s.AddDir(t.Context(), shareDir(t, clusterID, protocol.NewShare(0, 2), nil)))
		for cluster, shards := range map[string]int{strings.Repeat("d", 32): 2, clusterID: 3} {
			if err := s.AddDir(t.Context(), shareDir(t, cluster, protocol.NewShare(0, shards), begun)); !errors.Is(err, store.ErrShares) {
				t.Errorf("cluster %s of %d shards: %v", cluster, shards, err)
			}
		}
		return nil
	})
	if got != "fin.a[1] fin.b[1] px.b[2 3] imports=0" || !strings.Contains(warnings, "shard 0 has no copy") {
		t.Errorf("got %s, and:\n%s", got, warnings)
	}
}

func TestADamagedCheckpointIsSkippedAndLeftAsItIs(t *testing.T) {
	location, share := t.TempDir(), protocol.NewShare(0, 1)
	bucket, err := checkpoint.Dir(location)
	check(t, err)
	objects := func() []string {
		names, err := bucket.List(t.Context(), "./")
		check(t, err)
		return names
	}
	save := func(writes history) {
		dir := shareDir(t, clusterID, share, writes)
		st := openState(t, dir)
		defer st.Close()
		keeper := checkpoint.New(checkpoint.Options{Bucket: bucket, Every: 10 * time.Millisecond, Logger: silent.Logger}, st, dir, share)
		ctx, stop := context.WithCancel(t.Context())
		var running sync.WaitGroup
		defer running.Wait()
		defer stop()
		running.Go(func() { keeper.Run(ctx, func(context.Context, uint64) error { return nil }) })
		wait.Until(t, "a checkpoint is saved", func() bool { return keeper.Status().Index == st.Applied() })
	}
	save(begun[:3])
	older := objects()
	save(begun)
	all := objects()
	for _, name := range all {
		if !slices.Contains(older, name) {
			check(t, os.Truncate(filepath.Join(location, name), 1))
		}
	}
	warnings, got := rescueOf(t, func(s *rescue.Shares) error { return s.AddCheckpoints(t.Context(), bucket, "./", "") })
	if got != "fin.a[1] fin.b[1] imports=1" || !strings.Contains(warnings, location) || !slices.Equal(objects(), all) {
		t.Errorf("got %s, the objects %v, and:\n%s", got, objects(), warnings)
	}
}
