package doctor

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/clusterview"
	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/internal/base/newer"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/server"
	"github.com/kamaitachi/kamaitachi/server/store"
)

const (
	cureShard = "correct cluster.shard and cluster.shards; a node needs an empty directory for another shard, and another number " +
		"of shards needs a backup and a restore into a new cluster"
	cureLog = "correct server.mode, cluster.log or server.data_dir, or move the data by backup and restore"
)

// storedShard compares the log and the shard of a stopped node's data with its configuration. It
// reads no reports, so the directory may have any size.
func (p *program) storedShard() {
	if p.empty = p.isNew(); p.runs || p.empty {
		return
	}
	dir := p.conf.Server.DataDir
	st, err := store.Open(dir, store.Options{ReadOnly: true, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		if p.conf.OnJetStream() && !errors.Is(err, newer.Err) { // the check of the data reports that
			p.warn("shards", "run `kamaitachi verify -db "+shellword.Quote(dir)+"`", "cannot read which shard the data belong to: %v", err)
		}
		return
	}
	defer st.Close()
	_, noRaft := os.Stat(filepath.Join(dir, server.LogDir))
	mark, _ := st.LogMark() // data reports damage
	switch share := st.Share(); {
	case st.Applied() == 0:
		p.empty = true
	case !p.conf.OnJetStream() && st.Member() && noRaft != nil && (share.Split() || mark != ""):
		p.problem("shards", cureLog, "%s holds shard %d of %d of a cluster on JetStream, but the node is not configured for it", dir,
			share.Shard, max(share.Shards, 1))
	case p.conf.Server.Mode == conf.Standalone && st.Member():
		p.problem("data", cureLog, "%s belongs to a cluster, but the node is configured as standalone", dir)
	case !p.conf.OnJetStream():
	case !st.Member() || noRaft == nil:
		p.problem("shards", cureLog, "%s belongs to a standalone node or to the built-in log, but the node is configured for JetStream", dir)
	default:
		p.compareShard(dir, share.Shard, max(share.Shards, 1))
	}
}

// shardIn compares the configuration of a running or new node with its cluster.
func (p *program) shardIn(v *clusterview.View) {
	if !p.conf.OnJetStream() || p.conf.Server.Mode == conf.Gateway || v.Name != p.conf.Cluster.Name || !p.runs && !p.empty {
		return
	}
	shards, s := len(v.Stream.Shards), &p.conf.Server
	for i := range v.Nodes {
		if n := &v.Nodes[i]; p.runs && n.Shard != nil && n.Native == s.NativePort.Addr(s.Host()) {
			p.compareShard("the running node", *n.Shard, shards)
			return
		}
	}
	if shards != p.conf.Cluster.Shards {
		p.problem("shards", cureShard, "the cluster has %d shards, but the node is configured for %d", shards, p.conf.Cluster.Shards)
	}
}

func (p *program) compareShard(holder string, shard, shards int) {
	if c := &p.conf.Cluster; c.Shard != shard || c.Shards != shards {
		p.problem("shards", cureShard, "%s holds shard %d of %d, but is configured as shard %d of %d, and cannot start like that", holder,
			shard, shards, c.Shard, c.Shards)
		return
	}
	p.ok("shards", "%s holds shard %d of %d, as configured", holder, shard, shards)
}
