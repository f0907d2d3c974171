//go:build unix

package api_test

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/natstest"
	"github.com/kamaitachi/kamaitachi/internal/test/need"
	"github.com/kamaitachi/kamaitachi/internal/test/relay"
	"github.com/kamaitachi/kamaitachi/internal/test/testport"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// replicationDelay is how late the slow node of these tests gets each write.
const replicationDelay = 150 * time.Millisecond

// writer is a client that writes and reads the value of a subject of its own.
type writer struct {
	name string
	put  func(value int) error
	// get returns the value, or 0 if there is none. The number selects a kind of read.
	get func(kind int) (int, error)
}

// clusterWithLag has a node that gets all writes late, and two gateways.
type clusterWithLag struct {
	*clustertest.Cluster
	t        *testing.T
	links    []*relay.Link
	slow     *clustertest.Node
	gateways []*clustertest.Gateway
	// value is the value that all writers have written last.
	value int
}

func newClusterWithLag(t *testing.T, o clustertest.Options) *clusterWithLag {
	return &clusterWithLag{Cluster: clustertest.New(t, o), t: t}
}

// startClusterWithLag starts three nodes with the built-in log.
func startClusterWithLag(t *testing.T) *clusterWithLag {
	c := newClusterWithLag(t, clustertest.Options{})
	for _, n := range c.Nodes {
		link, port := new(relay.Link), testport.Port(t)
		n.Args = []string{"-set", "server.replication_port=" + port, "-set", "server.replication_addr=" + relayOver(t, link, "127.0.0.1:"+port)}
		c.links = append(c.links, link)
	}
	c.StartEtcd()
	c.StartAll()
	c.AwaitReady()
	c.startGateways(protocol.PlacementUnknown)
	c.slow = c.Slaves()[0]
	c.links[slices.Index(c.Nodes, c.slow)].SetDelay(replicationDelay)
	return c
}

func (c *clusterWithLag) startGateways(placement protocol.Placement) {
	for _, name := range []string{"first", "second"} {
		c.gateways = append(c.gateways, c.StartGatewayOf(clustertest.Program(c.t), name))
	}
	c.createTable(placement)
}

func (c *clusterWithLag) createTable(placement protocol.Placement) {
	sdk := connect(c.t, c.Nodes[1].Native, "")
	table := protocol.Table{Name: "t", Indicators: []protocol.Indicator{{ID: "v"}}, Placement: placement}
	_, err := sdk.PutTables(c.t.Context(), &protocol.PutTables{Tables: []protocol.Table{table}})
	check(c.t, err)
	_, err = sdk.Put(c.t.Context(), putOf("other", 1))
	check(c.t, err)
	sdk.AwaitSpread(c.t.Context())
}

func (c *clusterWithLag) natives() (all []string) {
	for _, n := range c.Nodes {
		all = append(all, n.Native)
	}
	return all
}

func putOf(subject string, value int) *protocol.Put {
	return &protocol.Put{Table: "t", IDs: []string{"v"}, Reports: []protocol.Report{
		{Subject: subject, ReportDate: time.Date(2024, 3, 31, 0, 0, 0, 0, time.UTC).Unix(), Values: []float64{float64(value)}},
	}}
}

func (c *clusterWithLag) open(addresses ...string) *client.Client {
	sdk, err := client.Open(client.Options{Addresses: addresses, Timeouts: client.Timeouts{Request: 20 * time.Second}})
	check(c.t, err)
	c.t.Cleanup(func() { sdk.Close() })
	return sdk
}

// goWriter writes through one client and reads through another, which may be the same.
func (c *clusterWithLag) goWriter(name string, writes, reads *client.Client) writer {
	return writer{
		name: name,
		put: func(value int) error {
			_, err := writes.Put(c.t.Context(), putOf(name, value))
			return err
		},
		get: func(kind int) (int, error) { return c.goRead(reads, name, kind) },
	}
}

func (c *clusterWithLag) goRead(sdk *client.Client, subject string, kind int, opts ...client.CallOption) (int, error) {
	ctx, screen := c.t.Context(), &protocol.Screen{Table: "t", Subjects: []string{subject}, Columns: []protocol.ScreenColumn{{Of: "v"}}}
	valueOf := func(page *protocol.ScreenResult, err error) (int, error) {
		if err != nil || len(page.Rows) == 0 {
			return 0, err
		}
		return int(page.Columns[0].Numbers[0]), nil
	}
	switch kind % 4 {
	case 1:
		for event, err := range sdk.Watch(ctx, screen, opts...) {
			if err != nil {
				return 0, err
			}
			return valueOf(event.Page, nil)
		}
	case 2:
		var page protocol.ScreenResult
		_, err := sdk.Page(ctx, screen, "", &page, opts...)
		return valueOf(&page, err)
	}
	// Concurrent rankings share a connection, and a gateway bundles them.
	values, errs := make([]int, 16), make([]error, 16)
	var reading sync.WaitGroup
	for i := range values {
		reading.Go(func() {
			var r protocol.Result
			errs[i] = sdk.Snapshot(ctx, &protocol.Snapshot{Table: "t", IDs: []string{"v"}, Subjects: []string{subject}}, &r, opts...)
			if r.Rows() > 0 {
				values[i] = int(r.Value(0, 0))
			}
		})
	}
	reading.Wait()
	return slices.Min(values), cmp.Or(errs...)
}

var valueInJSON = regexp.MustCompile(`"v": ?(\d+)`)

func firstValue(text string) (int, error) {
	if match := valueInJSON.FindStringSubmatch(text); match != nil {
		return strconv.Atoi(match[1])
	}
	return 0, nil
}

// httpReader writes through the native port of a gateway, which does not wait for the nodes, and
// reads through its HTTP port without an index.
func (c *clusterWithLag) httpReader(name string, g *clustertest.Gateway) writer {
	w := c.goWriter(name, c.open(g.Native), nil)
	w.get = func(kind int) (int, error) {
		path, query := "/api/v2/snapshot", `{"table":"t","subjects":[%q],"ids":["v"]}`
		if kind%2 == 1 {
			path, query = "/api/v2/screen", `{"table":"t","universe":{"subjects":[%q]},"columns":["v"]}`
		}
		status, body := clustertest.Ask(g.HTTP, "POST", path, fmt.Sprintf(query, name))
		if status != 200 {
			return 0, fmt.Errorf("status %d: %s", status, body)
		}
		return firstValue(body)
	}
	return w
}

// commandWriter imports at one address, and queries the slow node with another command.
func (c *clusterWithLag) commandWriter(name, address string) writer {
	run := func(input string, args ...string) (string, error) {
		command := exec.CommandContext(c.t.Context(), clustertest.Program(c.t), args...)
		command.Stdin = strings.NewReader(input)
		out, err := command.CombinedOutput()
		if err != nil {
			err = fmt.Errorf("%w: %s", err, out)
		}
		return string(out), err
	}
	return writer{
		name: name,
		put: func(value int) error {
			_, err := run(fmt.Sprintf("subject,report_date,v\n%s,2024-03-31,%d\n", name, value), "import", "-addr", address, "-table", "t", "-")
			return err
		},
		get: func(int) (int, error) {
			out, err := run("", "query", "snapshot", "-addr", c.slow.Native, "-table", "t", "-ids", "v", "-subjects", name, "-o", "json")
			if err != nil {
				return 0, err
			}
			return firstValue(out)
		},
	}
}

// processWriter runs a program that gets its subject as the last argument, reads lines of the forms
// "put VALUE" and "get KIND", and prints a value for each.
func (c *clusterWithLag) processWriter(name, dir string, args ...string) writer {
	command := exec.CommandContext(c.t.Context(), args[0], append(args[1:], name)...)
	python, err := filepath.Abs("../../../../clients/python")
	command.Dir, command.Stderr = dir, c.t.Output()
	command.Env = append(os.Environ(), "PYTHONPATH="+python, "PYTHONDONTWRITEBYTECODE=1", "PYTHONWARNINGS=ignore")
	in, inErr := command.StdinPipe()
	out, outErr := command.StdoutPipe()
	check(c.t, err, inErr, outErr, command.Start())
	c.t.Cleanup(func() { command.Wait() })
	lines := bufio.NewScanner(out)
	ask := func(verb string, number int) (int, error) {
		fmt.Fprintln(in, verb, number)
		if !lines.Scan() {
			return 0, io.ErrUnexpectedEOF
		}
		return strconv.Atoi(lines.Text())
	}
	return writer{
		name: name,
		put: func(value int) error {
			_, err := ask("put", value)
			return err
		},
		get: func(kind int) (int, error) { return ask("get", kind) },
	}
}

func (c *clusterWithLag) pythonWriter(name, kind string, addresses ...string) writer {
	return c.processWriter(name, "testdata", need.Program(c.t, "python3"), "ownwrites.py", kind, strings.Join(addresses, ","))
}

// each runs a step for all writers at once, and ends the test if one fails.
func (c *clusterWithLag) each(when string, writers []writer, step func(w writer) error) {
	var all sync.WaitGroup
	for _, w := range writers {
		all.Go(func() {
			if err := step(w); err != nil {
				c.t.Errorf("%s, %s: %v", when, w.name, err)
			}
		})
	}
	all.Wait()
	if c.t.Failed() {
		c.t.FailNow()
	}
}

func (w writer) expect(kind, want int) error {
	got, err := w.get(kind)
	if err == nil && got != want {
		err = fmt.Errorf("read of kind %d returned %d, want %d", kind, got, want)
	}
	return err
}

// writeAndRead has each writer read each of its writes at once, with every kind of read.
func (c *clusterWithLag) writeAndRead(when string, writers []writer) {
	for kind := range 4 {
		c.value++
		c.each(when, writers, func(w writer) error {
			if err := w.put(c.value); err != nil {
				return err
			}
			return w.expect(kind, c.value)
		})
	}
}

// checkOwnWrites takes writers through a restore and a failover. The survivors also go through a
// rebuilt cluster, whose indexes are lower than theirs.
func (c *clusterWithLag) checkOwnWrites(survivors, others []writer) {
	writers := slices.Concat(survivors, others)
	c.writeAndRead("with a slow slave", writers)

	file, master, saved := filepath.Join(c.t.TempDir(), "backup.kama"), c.Master(), c.value
	run(c.t, "", nil, clustertest.Program(c.t), "backup", "-addr", master.Native, file)
	c.value++
	c.each("before the restore", writers, func(w writer) error { return w.put(c.value) })
	run(c.t, "", nil, clustertest.Program(c.t), "restore", "-force", "-addr", master.Native, file)
	c.Level()
	c.each("after the restore", writers, func(w writer) error { return w.expect(0, saved) })

	c.value++
	c.each("before the failover", writers, func(w writer) error { return w.put(c.value) })
	c.Master().Kill()
	c.each("during the failover", writers, func(w writer) error { return w.expect(0, c.value) })
	c.Master()
	c.writeAndRead("after the failover", writers)

	c.rebuild()
	c.each("in a rebuilt cluster", survivors, func(w writer) error { return cmp.Or(w.expect(0, 0), w.expect(1, 0)) })
	c.writeAndRead("in a rebuilt cluster", survivors)
}

// rebuild replaces the cluster by an empty one at the same addresses.
func (c *clusterWithLag) rebuild() {
	for _, n := range c.Nodes {
		n.Kill()
		n.Wipe()
	}
	for _, g := range c.gateways {
		g.Kill()
	}
	c.KillEtcd()
	c.WipeEtcd()
	c.StartEtcd()
	c.StartAll()
	c.AwaitReady()
	for _, g := range c.gateways {
		g.Start()
	}
	c.createTable(protocol.PlacementUnknown)
}

func TestClientsReadTheirOwnWrites(t *testing.T) {
	c := startClusterWithLag(t)
	first, second := c.gateways[0], c.gateways[1]
	all, slow, gateways := c.open(c.natives()...), c.open(c.slow.Native), c.open(first.Native, second.Native)
	c.checkAnyAge(slow)
	c.writeAndRead("on the command line", []writer{c.commandWriter("command", c.Master().Native), c.commandWriter("command-gateway", first.Native)})
	c.checkOwnWrites([]writer{
		c.goWriter("go-slave", slow, slow),
		c.goWriter("gateway-native", c.open(first.Native), c.open(first.Native)),
		c.httpReader("gateway-http", second),
		c.pythonWriter("python-slave", "sync", c.slow.Native),
		c.pythonWriter("asyncio-slave", "async", c.slow.Native),
		c.pythonWriter("python-gateway", "sync", first.Native),
	}, []writer{
		c.goWriter("go", all, all),
		c.goWriter("go-gateways", gateways, gateways),
		c.pythonWriter("python", "sync", c.natives()...),
		c.pythonWriter("asyncio", "async", c.natives()...),
	})
}

// checkAnyAge reads at the slow node while it gets no writes at all.
func (c *clusterWithLag) checkAnyAge(slow *client.Client) {
	link := c.links[slices.Index(c.Nodes, c.slow)]
	link.Set(relay.Frozen)
	_, err := slow.Put(c.t.Context(), putOf("other", 2))
	old, oldErr := c.goRead(slow, "other", 0, client.AnyAge())
	link.Set(relay.Up)
	current, currentErr := c.goRead(slow, "other", 0)
	check(c.t, err, oldErr, currentErr)
	if old != 1 || current != 2 {
		c.t.Errorf("read %d with AnyAge and %d without it, want 1 and 2", old, current)
	}
}

func TestClientsReadTheirOwnWritesOnShards(t *testing.T) {
	c, link, url := newClusterWithLag(t, clustertest.Options{}), new(relay.Link), natstest.Start(t, 1).URLs()[0]
	c.Shard(3, url)
	c.slow = c.Nodes[2]
	c.slow.Args = append(c.slow.Args, "-set", "jetstream.servers=nats://"+relayOver(t, link, strings.TrimPrefix(url, "nats://")))
	c.StartEtcd()
	c.StartAll()
	c.AwaitShards(1)
	c.startGateways(protocol.PlacementSplit)
	link.SetDelay(replicationDelay)
	all := c.open(c.natives()...)
	c.writeAndRead("with a slow shard", []writer{
		c.goWriter("go", all, all),
		c.httpReader("gateway-http", c.gateways[0]),
		c.pythonWriter("python", "sync", c.natives()...),
		c.commandWriter("command", c.Nodes[0].Native),
	})
}

// testOwnWrites tests the TypeScript client that is installed in the directory app.
func testOwnWrites(t *testing.T, app string) {
	c := startClusterWithLag(t)
	script := func(name, writes, reads string) writer {
		return c.processWriter(name, app, "node", "own-writes.mjs", "http://"+writes, "http://"+reads)
	}
	c.checkOwnWrites([]writer{
		script("nodes", c.Slaves()[1].HTTP, c.slow.HTTP),
		script("gateway", c.Slaves()[1].HTTP, c.gateways[0].HTTP),
	}, nil)
}

func relayOver(t *testing.T, link *relay.Link, target string) string {
	return relay.Start(t, testport.Address(t), target, func(net.Conn) *relay.Link { return link })
}
