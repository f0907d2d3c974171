package doctor

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/clusterview"
	"github.com/kamaitachi/kamaitachi/cmd/internal/daemon/noded"
	"github.com/kamaitachi/kamaitachi/server/stream"
)

const (
	// maxStreamLag is the lag, in records, above which a node gets a warning, as in
	// deploy/prometheus/alerts.yml.
	maxStreamLag = 1000
	// missedCheckpoints is the number of intervals after which a checkpoint is overdue.
	missedCheckpoints = 3
)

// jetStream checks the node's stream with its credentials, whether it runs or not.
func (p *program) jetStream(ctx context.Context, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	d, err := noded.OpenDriver(p.conf, slog.New(slog.DiscardHandler))
	if err != nil {
		p.fault("jetstream", err, "correct the files in [jetstream]")
		return
	}
	defer d.Close()
	_, err = d.Check(ctx)
	switch info := d.Info(); {
	case errors.Is(err, stream.ErrNoStream) && p.isNew():
		p.ok("jetstream", "NATS responds, and the first node will create the stream %s", info.Name)
	case errors.Is(err, stream.ErrNoStream):
		p.problem("jetstream", "check jetstream.stream and cluster.name; if the stream is lost, follow docs/operate/recovery.md, Recover from a lost stream",
			"the node has data, but the stream %s does not exist", info.Name)
	case err != nil:
		p.fault("jetstream", err, "start the NATS servers, or correct jetstream.servers")
	case info.Risks != "":
		p.warn("jetstream", "correct them before real use, and unset jetstream.allow_unsafe", "the stream %s has unsafe settings: %s",
			info.Name, info.Risks)
	default:
		p.ok("jetstream", "the stream %s has safe settings; the servers also need sync_interval: always, which a client cannot see", info.Name)
	}
	if info := d.Info(); info.Warnings != "" {
		p.warn("jetstream", "see docs/operate/shards.md, A full stream", "the stream %s cannot recover by itself if it fills: %s", info.Name,
			info.Warnings)
	}
}

// stream reports on a cluster on an external log. every is the interval of its checkpoints.
func (s subject) stream(v *clusterview.View, every time.Duration, now time.Time) {
	if v.Stream.Problem != "" {
		s.fault("state", v.Fault(), "start the NATS servers, or fix the network between them and the nodes")
	} else {
		s.ok("state", "the log is the stream %s, with records %d to %d", v.Stream.Name, v.Stream.First, v.Committed)
	}
	if v.Stream.Risks != "" {
		s.warn("state", "correct them before real use", "the stream has unsafe settings: %s", v.Stream.Risks)
	}
	for i, shard := range v.Stream.Shards {
		switch shard.Readers {
		case 0:
			s.problem("shards", "start a node of that shard, or read the log of one that is not ready", "shard %d has no ready node", i)
		case 1:
			s.warn("shards", "start a second node of that shard", "shard %d has only one ready node", i)
		default:
			s.ok("shards", "shard %d has %d ready nodes", i, shard.Readers)
		}
	}
	for i := range v.Nodes {
		n := &v.Nodes[i]
		name := cmp.Or(n.Name, n.Native, n.ID)
		switch {
		case n.State == clusterview.Unreachable:
			s.problem("nodes", "check that it is running, and read the end of its log", "%s does not respond at %s", name, n.Native)
		case n.State == clusterview.CatchingUp:
			s.warn("nodes", "its /readyz?verbose shows what it waits for", "%s is not ready", name)
		case n.Lag > maxStreamLag:
			s.warn("nodes", "check its CPU, its disk and its network to NATS", "%s is %d records behind the log", name, n.Lag)
		}
	}
	s.checkpoints(v, every, now)
}

// checkpoints reports each shard whose checkpoint is overdue. Failing ones are warnings of nodes.
func (s subject) checkpoints(v *clusterview.View, every time.Duration, now time.Time) {
	age := map[int]time.Duration{} // by shard: of its checkpoint or, without one, of its youngest node
	for i := range v.Nodes {
		n := &v.Nodes[i]
		saved := n.Stat("checkpoint_time")
		if saved.Name == "" || n.Shard == nil {
			continue
		}
		own := time.Duration(n.Stat("uptime_seconds").Number) * time.Second
		if saved.Number > 0 {
			own = now.Sub(time.Unix(int64(saved.Number), 0)).Round(time.Second)
		}
		if other, ok := age[*n.Shard]; !ok || own < other {
			age[*n.Shard] = own
		}
	}
	if len(age) == 0 {
		s.warn("checkpoints", "set checkpoint.location on every node", "there are none, so the log grows forever and backups cannot be restored")
		return
	}
	for i, shard := range v.Stream.Shards {
		switch since, known := age[i]; {
		case !known:
		case shard.Checkpoint < v.Committed && since > missedCheckpoints*every:
			s.warn("checkpoints", "read the logs of its nodes; the log is not trimmed meanwhile", "shard %d has had no checkpoint for %s, "+
				"and %d records since", i, since, v.Committed-shard.Checkpoint)
		case shard.Checkpoint > 0:
			s.ok("checkpoints", "shard %d has one at index %d, saved %s ago", i, shard.Checkpoint, since)
		}
	}
}
