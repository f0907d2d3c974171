package engine_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// resharding is a sharded target that changes its number of shards now and then, by merging its
// shares and extracting others.
type resharding struct {
	*sharded
	rnd *rand.Rand
}

func (r resharding) Apply(w *protocol.Write) (uint64, error) {
	if join := w.Rename != nil && w.Rename.Join; r.rnd.IntN(8) == 0 && !join { // Skips has allowed it for these shards
		if err := r.Reopen(); err != nil {
			panic(err)
		}
	}
	return r.sharded.Apply(w)
}

// whole closes the shares, and returns a store in o.FS with all their data.
func (r resharding) whole(o store.Options) (string, error) {
	var dirs []string
	for shard, t := range r.shares {
		t.CloseShards()
		dirs = append(dirs, fmt.Sprint("share-", shard))
		id := strings.Repeat("1", 32)
		if err := errors.Join(t.store.Identify(id, id), t.Close()); err != nil {
			return "", err
		}
		if _, err := vfs.Clone(t.fs, o.FS, "data", dirs[shard]); err != nil {
			return "", err
		}
	}
	if len(dirs) == 1 {
		return dirs[0], nil
	}
	return "whole", store.Merge("whole", dirs, o)
}

// sameRows compares the rows of a store with those of the twin.
func (r resharding) sameRows(dir string, o store.Options) error {
	st, err := store.Open(dir, o)
	if err != nil {
		return err
	}
	got, err := st.RowHash()
	want, twinErr := r.twin.store.RowHash()
	if err = errors.Join(err, twinErr, st.Close()); err == nil && got != want {
		err = errors.New("the merged rows differ from those of a full copy")
	}
	return err
}

func (r resharding) Reopen() error {
	o := store.Options{FS: vfs.NewMem(), MemTableBytes: 256 << 10}
	whole, err := r.whole(o)
	if err == nil {
		err = r.sameRows(whole, o)
	}
	if err != nil {
		return err
	}
	r.shards, r.shares = 1+r.rnd.IntN(4), nil
	for shard := range r.shards {
		t, dir := &target{fs: vfs.NewMem(), options: r.options}, fmt.Sprint("next-", shard)
		if err := store.Extract(dir, whole, protocol.NewShare(shard, r.shards), o); err != nil {
			return err
		}
		if _, err := vfs.Clone(o.FS, t.fs, dir, "data"); err != nil {
			return err
		}
		if err := t.open(); err != nil {
			return err
		}
		r.shares = append(r.shares, t)
	}
	r.link()
	return nil
}

func TestReshardingKeepsEverything(t *testing.T) {
	t.Parallel()
	checks := []func(*rapid.T, func() oracletest.Target){oracletest.CheckUndo, oracletest.Check}
	rapid.Check(t, func(t *rapid.T) {
		rnd := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "layouts"), 0))
		l := layout{shards: 1 + rnd.IntN(4), split: func(table string) bool { return table != "macro" }}
		checks[rnd.IntN(len(checks))](t, func() oracletest.Target { return resharding{l.open(), rnd} })
	})
}
