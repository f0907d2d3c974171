package querytest

import (
	"bytes"
	"flag"
	"log/slog"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli"
	"github.com/kamaitachi/kamaitachi/internal/test/natstest"
	"github.com/kamaitachi/kamaitachi/internal/test/wait"
	"github.com/kamaitachi/kamaitachi/server"
	"github.com/kamaitachi/kamaitachi/server/engine"
	"github.com/kamaitachi/kamaitachi/server/stream/jetstream"
)

func TestQueries(t *testing.T) {
	rewrite := flag.Lookup("rewrite").Value.String() == "true"
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		t.Run("one node", func(t *testing.T) { datadriven.RunTest(t, path, nodes{open(t, server.Options{})}.run) })
		if rewrite {
			return
		}
		t.Run("short of memory", func(t *testing.T) { // it keeps no history and caches nothing
			n := open(t, server.Options{ReplyBytes: -1, BlockBytes: -1, Engine: engine.Options{HistoryBytes: 1, ColumnBytes: 1, OrderBytes: 1}})
			datadriven.RunTest(t, path, nodes{n}.run)
			if kept := n.Engine().Stats().HistoryBytes; kept > 1 {
				t.Errorf("the node has %d bytes of history in memory", kept)
			}
		})
		t.Run("three shards", func(t *testing.T) { datadriven.RunTest(t, path, openShards(t, 3).run) })
	})
}

var quiet = slog.New(slog.DiscardHandler)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func open(t *testing.T, o server.Options) *server.Node {
	o.Dir, o.Listen, o.Logger, o.EventLoops = filepath.Join(t.TempDir(), "data"), "127.0.0.1:0", quiet, 1
	n, err := server.Open(o)
	must(t, err)
	t.Cleanup(func() { must(t, n.Close()) })
	wait.Until(t, "the node is ready", n.Ready)
	return n
}

func openShards(t *testing.T, shards int) (all nodes) {
	var peers atomic.Pointer[[]server.Peer]
	peers.Store(new([]server.Peer))
	urls := natstest.Start(t, 1).URLs()
	for shard := range shards {
		driver, err := jetstream.Open(jetstream.Options{Servers: urls, Stream: "queries", Replicas: 1, AllowUnsafe: true, Logger: quiet})
		must(t, err)
		n := open(t, server.Options{Stream: &server.Stream{Driver: driver, Shard: shard, Shards: shards, Abort: t.Context().Done(),
			Peers: func() []server.Peer { return *peers.Load() }}})
		peers.Store(new(append(slices.Clone(*peers.Load()), server.Peer{Node: n.NodeID(), Native: n.Native(), Shard: shard})))
		all = append(all, n)
	}
	return all
}

// nodes take the commands in turn.
type nodes []*server.Node

// word matches an argument, which may be in single quotes.
var word = regexp.MustCompile(`'[^']*'|\S+`)

func (n nodes) run(t *testing.T, d *datadriven.TestData) string {
	var args []string
	input := d.Input
	switch d.Cmd {
	case "load":
		args = []string{"import", "-", "-create", "-placement", "split"}
		for _, arg := range d.CmdArgs {
			args = append(args, "-"+arg.Key+"="+strings.Join(arg.Vals, ","))
		}
	case "run", "pipe":
		line := input
		if d.Cmd == "pipe" {
			line, input, _ = strings.Cut(input, "\n")
		}
		for _, w := range word.FindAllString(line, -1) {
			args = append(args, strings.Trim(w, "'"))
		}
	default:
		d.Fatalf(t, "unknown directive %q; expected load, run or pipe", d.Cmd)
	}
	copy(n, append(slices.Clone(n[1:]), n[0]))
	must(t, n[0].Barrier(t.Context()))
	var out, messages bytes.Buffer
	status := cli.Main(append(args, "-addr", n[0].Native()), cli.Streams{In: strings.NewReader(input + "\n"), Out: &out, Err: &messages, Program: "kamaitachi"})
	if d.Cmd == "load" && status == 0 {
		return ""
	}
	text := regexp.MustCompile(`(?m)^(wrote \d+ rows?) in .*`).ReplaceAllString(out.String()+messages.String(), "$1")
	text = regexp.MustCompile(`by log entry \d+`).ReplaceAllString(text, "by a log entry")
	return regexp.MustCompile(`127\.0\.0\.1:\d+`).ReplaceAllString(text, "NODE")
}
