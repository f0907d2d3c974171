package engine_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// mirrored is a target whose writes, previews and imports are those of shards. Its queries go to a
// full copy, and after each write the union of the shares must equal that copy.
type mirrored struct {
	*target // the full copy
	set     *shardSet
	split   []string // tables
	late    int      // tables are split only after so many writes
	failure error

	tables  string // the catalog without placements
	version uint64 // of its last change
}

// drawShards draws the number of shards, their options, and slots for the keys that histories use
// most. Few slots make joins possible.
func drawShards(t *rapid.T) (shards int, o engine.Options, slots map[string]uint16) {
	slots = map[string]uint16{}
	for _, key := range oracletest.UndoWorld().Keys {
		slots[key] = rapid.SampledFrom([]uint16{0, 1, 1, 2}).Draw(t, "slot")
	}
	if rapid.IntRange(0, 3).Draw(t, "evicting") == 3 {
		o = engine.Options{HistoryBytes: 1_500}.WithBlockRows(4)
	}
	return rapid.SampledFrom([]int{2, 4}).Draw(t, "shards"), o, slots
}

func drawMirrored(t *rapid.T) *mirrored {
	all := []string{"finance", "macro", "extra"}
	return &mirrored{target: open().(*target), set: openShardSet(drawShards(t)), late: rapid.SampledFrom([]int{0, 0, 8}).Draw(t, "late"),
		split: rapid.SampledFrom([][]string{all, all[:1], all[1:]}).Draw(t, "split")}
}

// Skips implements oracletest.Selective.
func (m *mirrored) Skips(w *protocol.Write) bool {
	if w.Rename == nil {
		return false
	}
	err := m.set.shares[0].Check(w)
	return err != nil && strings.Contains(err.Error(), "different slots")
}

func (m *mirrored) Apply(w *protocol.Write) (uint64, error) {
	var split []string
	if len(m.set.log) >= m.late {
		split = m.split
	}
	index, own, whole := m.Applied()+1, placing(*w, split...), placing(*w, split...)
	outcome, err := m.set.write(own)
	_, wholeErr := m.Engine.Apply(index, []*protocol.Write{whole})
	union, unionErr := m.set.union()
	if err := errors.Join(err, wholeErr, unionErr, union.differ("the union of the shares", allRecords(m.target))); err != nil {
		m.failure = err // the oracle may expect an error of its code
		return index, err
	}
	c := m.Catalog()
	if tables := string((&protocol.Catalog{Tables: c.Tables}).AppendTo(nil)); tables != m.tables && len(c.Tables) > 0 {
		m.tables, m.version = tables, index
	}
	w.Removed = own.Removed
	return index, outcome
}

func (m *mirrored) Preview(w *protocol.Write) (protocol.Removed, error) {
	return m.set.coordinator().Preview(w)
}

func (m *mirrored) Imports() *protocol.ImportList {
	l, err := m.set.coordinator().AllImports(context.Background())
	if err != nil {
		panic(err)
	}
	return l
}

func (m *mirrored) Feeds() *protocol.FeedList { return m.set.coordinator().Feeds() }

// Catalog hides the placement, which the oracle does not know.
func (m *mirrored) Catalog() *protocol.Catalog {
	c := m.set.coordinator().Catalog()
	c.Tables, c.Version = slices.Clone(c.Tables), m.version
	for i, t := range c.Tables {
		own := *t
		own.Placement, c.Tables[i] = protocol.PlacementUnknown, &own
	}
	return c
}

// Reopen restarts one shard, so that the shards differ in what they have cached.
func (m *mirrored) Reopen() error { return m.set.reopen(m.set.turn % len(m.set.shares)) }

func (m *mirrored) Close() error { return errors.Join(m.failure, m.set.close(), m.target.Close()) }

func TestSharesTogetherEqualAFullCopy(t *testing.T) {
	t.Parallel()
	histories := map[string]func(*rapid.T, func() oracletest.Target){
		"any": oracletest.Check, "retention": oracletest.CheckRetention, "undo": oracletest.CheckUndo,
		"feeds": func(t *rapid.T, open func() oracletest.Target) {
			oracletest.CheckFeeds(t, func() oracletest.Feeder { return open().(*mirrored) })
		},
	}
	names := slices.Sorted(maps.Keys(histories))
	rapid.Check(t, func(t *rapid.T) {
		histories[rapid.SampledFrom(names).Draw(t, "history")](t, func() oracletest.Target { return drawMirrored(t) })
	})
}

// racingWrite draws a write of imports, undos and joins, or one that concerns a retention.
func racingWrite(t *rapid.T, world *oracletest.World, feeds []protocol.Feed) *protocol.Write {
	switch rapid.IntRange(0, 9).Draw(t, "racing") {
	case 7:
		return world.RandomFeed(t, feeds)
	case 8:
		return placing(protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{{
			Name: rapid.SampledFrom([]string{"finance", "macro"}).Draw(t, "table"),
			Keep: rapid.SampledFrom([]string{"1d", "1y", "none"}).Draw(t, "keep")}}}}, "finance")
	case 9:
		return &protocol.Write{Remove: &protocol.Remove{Kind: protocol.RemoveExpired, Table: "finance"}}
	}
	return world.RandomUndoWrite(t)
}

// Other writes come between a survey and its write. The shards must still agree, and so must a
// second node of one shard, which restarts and applies many entries per commit.
func TestShardsAgreeWhenSurveysAreOvertaken(t *testing.T) {
	t.Parallel()
	const now = 1 << 31 // after all report dates
	rapid.Check(t, func(t *rapid.T) {
		shards, o, slots := drawShards(t)
		set, shard := openShardSet(shards, o, slots), rapid.IntRange(0, 1).Draw(t, "shard of the second node")
		second, world := openShare(shard, shards, engine.Options{}, slots), oracletest.UndoWorld()
		check := func(errs ...error) {
			if err := errors.Join(errs...); err != nil {
				t.Fatal(err)
			}
		}
		defer func() { check(set.close(), second.Close()) }()
		split := rapid.SampledFrom([]string{"finance", "finance", "macro"}).Draw(t, "split at first")
		for _, w := range world.Setup() {
			check(set.write(placing(*w, split)))
		}
		var pending []*protocol.Write
		step := func(t *rapid.T) {
			for range rapid.IntRange(1, 3).Draw(t, "writes") {
				if w := racingWrite(t, world, second.Feeds().Feeds); set.admit(w) == nil {
					pending = slices.Insert(pending, rapid.IntRange(0, len(pending)).Draw(t, "position"), w)
				}
			}
			n := rapid.IntRange(max(len(pending)-3, 0), len(pending)).Draw(t, "appended")
			_, err := set.commit(now, pending[:n]...)
			_, unionErr := set.union()
			check(err, unionErr)
			pending = pending[n:]
		}
		catchUp := func() {
			_, err := second.ApplyAll(set.entries(second.Applied() + 1))
			got, want := allRecords(second), allRecords(set.shares[shard])
			got["share"], want["share"] = shareRecords(second.store), shareRecords(set.shares[shard].store)
			check(err, got.differ(fmt.Sprint("the second node of shard ", shard), want))
		}
		t.Repeat(map[string]func(*rapid.T){"step": step, "step again": step, "step once more": step, "catch up": func(t *rapid.T) {
			if catchUp(); rapid.IntRange(0, 3).Draw(t, "restart") == 3 {
				check(second.Reopen())
			}
		}})
		catchUp()
	})
}
