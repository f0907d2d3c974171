package top

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/kamaitachi/kamaitachi/internal/telemetry/metric"
	"github.com/kamaitachi/kamaitachi/internal/term/table"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// ownOperations are what this command asks itself.
var ownOperations = []string{"hello", "ping", "cluster", "stats", "metrics", "requests", "queries"}

// Most rows of the tables of operations and of slow requests.
const (
	maxOperations = 15
	maxSlow       = 8
)

// page returns the text of a page: what a cluster did between two samples.
func page(before, now *sample) (string, error) {
	var b strings.Builder
	up := 0
	for i := range now.nodes {
		if now.nodes[i].up() {
			up++
		}
	}
	seconds := now.at.Sub(before.at).Seconds()
	fmt.Fprintf(&b, "%s  %s  %d of %d nodes respond; metrics for the last %.0f s\n", strings.TrimSpace("cluster "+now.view.Name),
		now.at.Format(time.TimeOnly), up, len(now.nodes), math.Max(seconds, 1))
	if fault := now.view.Fault(); fault != nil {
		fmt.Fprintf(&b, "%v\n", fault)
	}
	b.WriteString("\n")
	for _, write := range []func(*strings.Builder, *sample, *sample) error{writeNodes, writeLong, writeCaches, writeOperations, writeSlow} {
		if err := write(&b, before, now); err != nil {
			return "", err
		}
	}
	return b.String(), nil
}

// of returns what a node said in a sample, or an empty node.
func (s *sample) of(id string) *node {
	if i := slices.IndexFunc(s.nodes, func(n node) bool { return n.ID == id }); i >= 0 {
		return &s.nodes[i]
	}
	return &node{}
}

// delta returns how much a counter grew; a process that was started anew counts from zero.
func delta(before, now *node, stat string) float64 {
	if was := before.stats[stat]; was <= now.stats[stat] {
		return now.stats[stat] - was
	}
	return now.stats[stat]
}

// requests returns how many requests a node answered between two samples, how many of them failed,
// and how many it refused for want of room.
func requests(before, now *node) (all, failed, refused float64) {
	refused = delta(before, now, "refused_connections")
	if now.metrics == nil {
		for name := range now.stats {
			op, isRequests := strings.CutPrefix(name, "requests_")
			if isRequests && !slices.Contains(ownOperations, op) {
				all += delta(before, now, name)
			}
		}
		return all, delta(before, now, "errors"), refused + delta(before, now, "errors_overloaded")
	}
	for _, r := range between(before, now) {
		n := r.Total()
		all += n
		if r.Outcome != metric.Success.String() {
			failed += n
		}
		if r.Outcome == metric.RateLimited.String() || r.Outcome == metric.Unavailable.String() {
			refused += n
		}
	}
	return all, failed, refused
}

// between returns the requests of a node between two samples, without those of this command.
func between(before, now *node) (all []metric.Counted) {
	if now.metrics == nil {
		return nil
	}
	for _, r := range now.metrics.Requests {
		if slices.Contains(ownOperations, r.Operation) {
			continue
		}
		if before.metrics != nil {
			same := func(o metric.Counted) bool {
				return o.Protocol == r.Protocol && o.Operation == r.Operation && o.Outcome == r.Outcome && o.Total() <= r.Total()
			}
			if i := slices.IndexFunc(before.metrics.Requests, same); i >= 0 {
				r.Add(&before.metrics.Requests[i].Counts, -1)
			}
		}
		all = append(all, r)
	}
	return all
}

func writeNodes(b *strings.Builder, before, now *sample) error {
	seconds := math.Max(now.at.Sub(before.at).Seconds(), 0.001)
	t := table.New("NODE", "ROLE", "STATE", "LAG", "REQUESTS/S", "FAILED/S", "REFUSED/S", "IN FLIGHT", "DISK FREE", "SYNC", "MEMORY", "DATA", "UPTIME")
	for i := range now.nodes {
		n := &now.nodes[i]
		if !n.up() {
			t.Row(name(n), cmp.Or(n.Role, "-"), "away")
			continue
		}
		all, failed, refused := requests(before.of(n.ID), n)
		memory := "-"
		if n.metrics != nil && n.metrics.Resident > 0 {
			memory = bytes(n.metrics.Resident)
		}
		disk := "-"
		if n.stats["disk_total_bytes"] > 0 {
			disk = fmt.Sprintf("%s of %s", bytes(n.stats["disk_free_bytes"]), bytes(n.stats["disk_total_bytes"]))
		}
		t.Row(name(n), n.Role, n.State, fmt.Sprint(n.Lag), rate(all/seconds), rate(failed/seconds), rate(refused/seconds), rate(n.stats["in_flight"]), disk,
			duration(n.stats["disk_sync_seconds"]), memory, bytes(n.stats["columns_bytes"]+n.stats["history_bytes"]),
			(time.Duration(n.stats["uptime_seconds"]) * time.Second).String())
	}
	if err := t.Write(b); err != nil {
		return err
	}
	for i := range now.nodes {
		if n := &now.nodes[i]; n.why != "" {
			fmt.Fprintf(b, "%s reports no request latencies: %s\n", name(n), n.why)
		}
		for _, w := range now.nodes[i].Warnings {
			fmt.Fprintf(b, "%s: %s\n", name(&now.nodes[i]), w)
		}
	}
	return nil
}

// caches are the counters of hits and misses of each cache, and of queries that read no disk.
var caches = []struct{ title, hits, misses string }{
	{"REPLIES", "reply_cache_hits", "reply_cache_misses"}, {"BLOCKS", "block_cache_hits", "block_cache_misses"},
	{"QUERIES WITHOUT DISK", "cache_hits", "cache_misses"},
}

func writeCaches(b *strings.Builder, before, now *sample) error {
	header := []string{"CACHE HITS"}
	for _, c := range caches {
		header = append(header, c.title)
	}
	t := table.New(header...)
	for i := range now.nodes {
		n := &now.nodes[i]
		if !n.up() {
			continue
		}
		row, was := []string{name(n)}, before.of(n.ID)
		for _, c := range caches {
			hits, misses := delta(was, n, c.hits), delta(was, n, c.misses)
			if share := 100 * hits / (hits + misses); share == share {
				row = append(row, fmt.Sprintf("%.1f %%", share))
			} else {
				row = append(row, "-")
			}
		}
		t.Row(row...)
	}
	b.WriteString("\n")
	return t.Write(b)
}

// operation is what all nodes together did for one operation of one protocol.
type operation struct {
	operation, protocol string
	lately, ever        metric.Counts
	failed              float64 // lately
}

// operations returns the operations, those with most requests first.
func operations(before, now *sample) []*operation {
	var all []*operation
	of := func(r *metric.Counted) *operation {
		i := slices.IndexFunc(all, func(o *operation) bool { return o.operation == r.Operation && o.protocol == r.Protocol })
		if i < 0 {
			i = len(all)
			all = append(all, &operation{operation: r.Operation, protocol: r.Protocol})
		}
		return all[i]
	}
	for i := range now.nodes {
		n := &now.nodes[i]
		for _, r := range between(before.of(n.ID), n) {
			o := of(&r)
			if o.lately.Add(&r.Counts, 1); r.Outcome != metric.Success.String() {
				o.failed += r.Total()
			}
		}
		for _, r := range between(&node{}, n) {
			of(&r).ever.Add(&r.Counts, 1)
		}
	}
	slices.SortStableFunc(all, func(a, b *operation) int {
		return cmp.Or(cmp.Compare(b.lately.Total(), a.lately.Total()), cmp.Compare(b.ever.Total(), a.ever.Total()), cmp.Compare(a.operation, b.operation))
	})
	return all[:min(len(all), maxOperations)]
}

func writeOperations(b *strings.Builder, before, now *sample) error {
	seconds := math.Max(now.at.Sub(before.at).Seconds(), 0.001)
	t := table.New("OPERATION", "PROTOCOL", "REQUESTS/S", "P50", "P99", "FAILED/S", "SINCE START", "P50", "P99")
	for _, o := range operations(before, now) {
		t.Row(o.operation, o.protocol, rate(o.lately.Total()/seconds), duration(o.lately.Quantile(0.5)), duration(o.lately.Quantile(0.99)),
			rate(o.failed/seconds), fmt.Sprintf("%.0f", o.ever.Total()), duration(o.ever.Quantile(0.5)), duration(o.ever.Quantile(0.99)))
	}
	b.WriteString("\n")
	return t.Write(b)
}

func writeLong(b *strings.Builder, _, now *sample) error {
	if err := now.unlisted; err != nil && !errors.Is(err, protocol.ErrForbidden) {
		fmt.Fprintf(b, "not all long queries are listed: %v\n", err)
	}
	if len(now.long) == 0 {
		return nil
	}
	t := table.New("LONG QUERY", "AGE", "STATE", "MEMORY", "NODE", "USER", "OPERATION", "QUERY")
	for _, q := range now.long {
		state, memory := "computing", "-"
		if q.Waiting {
			state = "waiting"
		}
		if q.Bytes > 0 {
			memory = bytes(float64(q.Bytes))
		}
		t.Row(q.ID, duration(float64(q.Age)/1e6), state, memory, q.Node, cmp.Or(q.User, "-"), q.Operation, q.Query)
	}
	b.WriteString("\n")
	return t.Write(b)
}

func writeSlow(b *strings.Builder, _, now *sample) error {
	all := slices.DeleteFunc(slices.Clone(now.slow), func(r request) bool {
		return r.Operation == "" || slices.Contains(ownOperations, strings.ToLower(r.Operation))
	})
	if len(all) == 0 {
		return nil
	}
	slices.SortStableFunc(all, func(a, b request) int { return cmp.Compare(b.Took, a.Took) })
	t := table.New("SLOWEST", "TIMES", "AGO", "NODE", "USER", "OPERATION", "QUERY")
	for _, r := range all[:min(len(all), maxSlow)] {
		ago := now.at.Sub(time.UnixMilli(r.Last)).Seconds()
		t.Row(duration(float64(r.Took)/1e6), fmt.Sprint(r.Times), fmt.Sprintf("%.0f s", max(ago, 0)), r.Node, cmp.Or(r.User, "-"), r.Operation, r.Query)
	}
	b.WriteString("\n")
	return t.Write(b)
}

// name returns what a node is called.
func name(n *node) string { return cmp.Or(n.Name, n.Native, n.ID) }

// rate returns a number with one decimal if it is small.
func rate(n float64) string {
	if n > 0 && n < 10 {
		return fmt.Sprintf("%.1f", n)
	}
	return fmt.Sprintf("%.0f", n)
}

// duration returns seconds in the unit that suits them.
func duration(seconds float64) string {
	switch {
	case seconds != seconds:
		return "-"
	case seconds < 1e-3:
		return fmt.Sprintf("%.0f us", seconds*1e6)
	case seconds < 1:
		return fmt.Sprintf("%.3g ms", seconds*1e3)
	}
	return fmt.Sprintf("%.3g s", seconds)
}

// bytes returns a number of bytes in the unit that suits it.
func bytes(n float64) string { return humanize.IBytes(uint64(n)) }
