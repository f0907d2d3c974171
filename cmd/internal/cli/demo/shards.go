package demo

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/localnats"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/term/child"
	"github.com/kamaitachi/kamaitachi/internal/term/table"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// MaxShards bounds Options.Shards.
const MaxShards = 8

const (
	readers       = 2 // nodes of each shard; node i holds shard i % Shards
	priceSubjects = 500
	priceDays     = 300

	trend    = "close > mean(close, 50d) and pct(volume) > 0.5"
	momentum = "close / mean(close, 200d)"
)

func (d *demo) shardName(i int) string {
	return fmt.Sprintf("shard%d%c", i%d.Shards, 'a'+rune(i/d.Shards))
}

// startShards starts a cluster on JetStream, and waits until every node knows all the others.
func (d *demo) startShards(ctx context.Context) (err error) {
	if _, err := localnats.Find(ctx); err != nil {
		return err
	}
	fmt.Fprintf(d.Out, "Starting an etcd, %d NATS servers, %d shards of %d nodes each and a gateway, with data and logs in %s\n",
		localnats.Servers, d.Shards, readers, d.dir)
	began := time.Now()
	d.nodes = make([]*child.Process, readers*d.Shards)
	if d.nats, err = d.startChild(ctx, "cluster", "nats", "-dir", filepath.Join(d.dir, "nats"), "-port", "0", "-until-input-ends"); err != nil {
		return err
	}
	if err := d.startEtcd(ctx); err != nil {
		return err
	}
	g, starting := errgroup.WithContext(ctx)
	for i := range d.nodes {
		g.Go(func() error { return d.startShard(starting, i) })
	}
	if err := g.Wait(); err != nil {
		return err
	}
	if d.gateway, err = d.startMember(ctx, "gateway", "gateway", d.frontPorts()...); err != nil {
		return err
	}
	if err := child.AwaitReady(ctx, d.gateway.Addrs["http"], child.DefaultWait); err != nil {
		return err
	}
	if err := d.awaitStat(ctx, "shard_min_readers", readers); err != nil {
		return err
	}
	fmt.Fprintf(d.Out, "Ready after %.1f s.\n", time.Since(began).Seconds())
	return nil
}

// startShard starts node i, and waits until it is ready.
func (d *demo) startShard(ctx context.Context, i int) error {
	args := []string{"-db", filepath.Join(d.dir, d.name(i))}
	for _, pair := range []string{"server.mode=master", "cluster.log=jetstream", fmt.Sprint("cluster.shards=", d.Shards),
		fmt.Sprint("cluster.shard=", i%d.Shards), "jetstream.servers=" + d.nats.Addrs["nats"], "checkpoint.every=2s",
		"checkpoint.location=" + filepath.Join(d.dir, "checkpoints")} {
		args = append(args, "-set", pair)
	}
	if before := d.nodes[i]; before != nil {
		args = append(args, samePorts(before)...)
	}
	p, err := d.startMember(ctx, "node", d.name(i), args...)
	if err != nil {
		return err
	}
	d.nodes[i] = p
	return child.AwaitReady(ctx, p.Addrs["http"], child.DefaultWait)
}

// nodeStats returns the numeric statistics of a node.
func nodeStats(ctx context.Context, c *client.Client, p *child.Process) (map[string]float64, error) {
	list, err := c.Stats(ctx, client.Via(native(p)))
	stats := map[string]float64{}
	for _, s := range list {
		stats[s.Name] = s.Number
	}
	return stats, err
}

// awaitStat waits until a statistic of every node has reached a value.
func (d *demo) awaitStat(ctx context.Context, name string, least float64) error {
	ctx, cancel := context.WithTimeout(ctx, child.DefaultWait)
	defer cancel()
	c, err := d.openNodes(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	for i := 0; i < len(d.nodes); {
		stats, err := nodeStats(ctx, c, d.nodes[i])
		if err == nil && stats[name] >= least {
			i++
		} else if ended := pause.For(ctx, failoverRetry); ended != nil {
			return fmt.Errorf("%s: %s is %v, want %v: %w", d.name(i), name, stats[name], least, errors.Join(err, ended))
		}
	}
	return nil
}

// showShards loads a split table, screens it, and destroys a whole shard.
func (d *demo) showShards(ctx context.Context) error {
	fmt.Fprintf(d.Out, "\nLoading generated prices of %d stocks over %d days into the split table %s:\n", priceSubjects, priceDays, child.PricesTable)
	err := importWithin(ctx, importWait, func(ctx context.Context) error {
		return child.LoadSplitPrices(ctx, child.Options{Env: d.Env, Err: d.Err}, d.Program, native(d.gateway), priceSubjects, priceDays, d.Out)
	})
	if err != nil {
		return err
	}
	c, err := d.openNodes(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	want, err := d.screenPrices(ctx, c)
	if err != nil {
		return err
	}
	if err := d.awaitStat(ctx, "checkpoint_index", float64(want.Applied)); err != nil {
		return err
	}
	if err := d.printShares(ctx, c); err != nil {
		return err
	}
	fmt.Fprintf(d.Out, "\nOne screen over all shards, at index %d: %s\n\n", want.Applied, trend)
	t := table.Right("subject", momentum)
	for i := range want.Rows {
		t.Row(want.Rows[i].Subject, strconv.FormatFloat(want.Columns[0].Numbers[i], 'f', 3, 64))
	}
	if err := t.Write(d.Out); err != nil {
		return err
	}
	return d.destroyShard(ctx, c, want)
}

// screenPrices runs the screen on the first node, which is never killed.
func (d *demo) screenPrices(ctx context.Context, c *client.Client) (*protocol.ScreenResult, error) {
	q := &protocol.Screen{Table: child.PricesTable, Where: trend, Columns: []protocol.ScreenColumn{{As: "momentum", Of: momentum}},
		Sort: []protocol.ScreenKey{{Of: momentum}}, Limit: 5}
	r := &protocol.ScreenResult{}
	return r, c.Screen(ctx, q, r, client.Linearizable(), client.Via(native(d.nodes[0])))
}

// printShares prints what the first node of each shard holds.
func (d *demo) printShares(ctx context.Context, c *client.Client) error {
	fmt.Fprint(d.Out, "\nEvery node read the whole log, and kept its share:\n\n")
	t := table.Right("shard", "reports", "history, KiB", "checkpoint, KiB")
	for shard, p := range d.nodes[:d.Shards] {
		s, err := nodeStats(ctx, c, p)
		if err != nil {
			return err
		}
		t.Row(strconv.Itoa(shard), fmt.Sprintf("%.0f", s["reports"]), fmt.Sprintf("%.0f", s["history_bytes"]/1024),
			fmt.Sprintf("%.0f", s["checkpoint_bytes"]/1024))
	}
	return t.Write(d.Out)
}

// destroyShard kills both nodes of shard 1, deletes their data, and starts them from a checkpoint.
func (d *demo) destroyShard(ctx context.Context, c *client.Client, want *protocol.ScreenResult) error {
	same := func() error {
		got, err := d.screenPrices(ctx, c)
		if err == nil && !(reflect.DeepEqual(got.Rows, want.Rows) && reflect.DeepEqual(got.Columns, want.Columns)) {
			err = fmt.Errorf("the screen now returns %+v", got)
		}
		if err == nil {
			fmt.Fprintln(d.Out, "  the screen returns the same rows")
		}
		return err
	}
	first, second := 1, 1+d.Shards
	fmt.Fprintf(d.Out, "\nKilling %s with kill -9:\n", d.name(first))
	if err := errors.Join(d.nodes[first].Kill(), same()); err != nil {
		return err
	}
	fmt.Fprintf(d.Out, "Killing %s too:\n", d.name(second))
	if err := d.nodes[second].Kill(); err != nil {
		return err
	}
	_, err := d.screenPrices(ctx, c)
	if !errors.Is(err, protocol.ErrUnavailable) {
		return errors.Join(errors.New("the screen did not fail as unavailable without shard 1"), err)
	}
	fmt.Fprintf(d.Out, "  the screen fails instead of returning a part: %v\nStarting both with empty disks, from a checkpoint:\n", err)
	for _, i := range []int{first, second} {
		if err := os.RemoveAll(filepath.Join(d.dir, d.name(i))); err != nil {
			return err
		}
		if err := d.startShard(ctx, i); err != nil {
			return err
		}
	}
	if err := d.awaitStat(ctx, "shard_min_readers", readers); err != nil {
		return err
	}
	return same()
}

// printShardCommands prints commands to try while everything keeps running.
func (d *demo) printShardCommands() {
	fmt.Fprintf(d.Out, "\nEverything keeps running, with data and logs in %s. Try, in another terminal:\n\n"+
		"  %s status -set etcd.endpoints=%s\n  %s screen %s -addr %s -table %s -columns close\n\nPress Ctrl-C to stop it and remove its data.\n",
		d.dir, shellword.Quote(d.Name), shellword.Quote(d.etcd.Addrs["etcd"]), shellword.Quote(d.Name), shellword.Quote(trend),
		shellword.Quote(native(d.gateway)), shellword.Quote(child.PricesTable))
}
