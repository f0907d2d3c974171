package cli

import (
	"context"
	"fmt"
	"io"

	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/rescue"
	"github.com/kamaitachi/kamaitachi/cmd/internal/daemon"
	"github.com/kamaitachi/kamaitachi/internal/data/filekind"
)

// origin has the flags of a command that reads a running node or the directory of a stopped one.
type origin struct {
	addr, db string
	dirs     []string // every -db; db is the last
	given    func(flag string) bool
}

func (o *origin) flags(f *pflag.FlagSet, s Streams) {
	addrFlag(f, s, &o.addr)
	f.Var(dirFlag{o}, "db", "read this data `directory` of a stopped node, with its Raft log, instead of -addr; it is not changed")
	o.given = f.Changed
}

// dirFlag is -db, a string flag that remembers all its values.
type dirFlag struct{ o *origin }

func (d dirFlag) Type() string   { return "string" }
func (d dirFlag) String() string { return d.o.db }

func (d dirFlag) Set(dir string) error {
	d.o.db, d.o.dirs = dir, append(d.o.dirs, dir)
	return nil
}

// check rejects flags that name no source or two. An empty -db, as from an unset shell variable,
// must not mean the default address.
func (o *origin) check() error {
	switch {
	case o.given("db") && o.db == "":
		return usageError("-db is empty: specify the data directory")
	case o.given("db") && o.given("addr"):
		return usageError("specify only one source: -db or -addr")
	}
	return nil
}

// openStopped opens a temporary copy of the directory of -db in parent, and prints what it
// includes.
func (o *origin) openStopped(ctx context.Context, parent string, report io.Writer) (*rescue.Copy, error) {
	if err := filekind.CheckDataDir(o.db); err != nil {
		return nil, err
	}
	daemon.OutlivePipes() // or a reader such as head would end the process, with the copy left behind
	c, err := rescue.Open(ctx, o.db, parent)
	if err != nil {
		return nil, err
	}
	printIncluded(report, c)
	return c, nil
}

// printIncluded prints where the data of a copy come from, and what may be missing.
func printIncluded(w io.Writer, c *rescue.Copy) {
	if c.Stored > 0 && c.Snapshot == 0 {
		fmt.Fprintf(w, "included  the store, up to index %d\n", c.Stored)
	}
	if c.Snapshot > 0 {
		fmt.Fprintf(w, "included  the snapshot at index %d, which is newer than the store\n", c.Snapshot)
	}
	if c.Last > 0 {
		fmt.Fprintf(w, "included  %d writes from log entries %d to %d; some may never have been acknowledged\n", c.Writes, c.First, c.Last)
	}
	stats := c.Engine().Stats()
	fmt.Fprintf(w, "total     %d reports of %d subjects, at index %d", stats.Reports, stats.Subjects, c.Engine().Applied())
	if c.Term > 0 {
		fmt.Fprintf(w, " of term %d", c.Term)
	}
	fmt.Fprintln(w)
	for _, warning := range c.Warnings {
		fmt.Fprintf(w, "warning   %s\n", warning)
	}
	if share := c.Share(); share.Split() {
		fmt.Fprintf(w, "note      this is shard %d of %d; to read split tables, back up the directories of all shards and restore that\n",
			share.Shard, share.Shards)
	}
	if c.Member {
		fmt.Fprintln(w, "note      writes that the cluster acknowledged before this node received them are not included")
	}
}
