package clusterview

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/internal/cluster/discovery"
	"github.com/kamaitachi/kamaitachi/internal/cluster/registry"
	"github.com/kamaitachi/kamaitachi/internal/cluster/roster"
	"github.com/kamaitachi/kamaitachi/internal/cluster/shards"
)

// discover returns the records of the nodes that the configuration leads to, and the addresses to
// query.
func (a *Asker) discover(ctx context.Context, v *View) (records []registry.Record, ask []string, err error) {
	v.Name = a.Config.Cluster.Name
	if a.Config.FixedPeers() {
		records, err = a.askPeers(ctx, v)
		ask = slices.Clone(a.Config.Gateway.Nodes)
	} else if records, v.Etcd = a.list(ctx); !v.Etcd.Reachable {
		ask = a.guesses()
	}
	for _, r := range records {
		ask = append(ask, r.Native)
	}
	return records, ask, err
}

// askPeers returns the records of the fixed peers that respond.
func (a *Asker) askPeers(ctx context.Context, v *View) (records []registry.Record, err error) {
	peers := roster.Roster{Peers: a.Config.Cluster.Peers}
	if peers.TLS, err = a.Certificates(); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, a.Timeout)
	defer cancel()
	v.peers = peers.Ask(ctx)
	for _, r := range v.peers {
		if r.ID != "" {
			records = append(records, r.Record)
		}
	}
	return records, nil
}

// nameWait bounds the wait for names, since a firewall may hide the replication ports.
const nameWait = time.Second

// nameMembers asks the running members that no directory has listed for their names and HTTP
// addresses. Only fixed peers respond.
func (a *Asker) nameMembers(ctx context.Context, v *View) (err error) {
	var peers roster.Roster
	var unlisted []*Node
	for i := range v.Nodes {
		if n := &v.Nodes[i]; !n.Listed && n.Replication != "" && n.State != Unreachable {
			peers.Peers = append(peers.Peers, n.Replication)
			unlisted = append(unlisted, n)
		}
	}
	if len(unlisted) == 0 {
		return nil
	}
	if peers.TLS, err = a.Certificates(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, min(a.Timeout, nameWait))
	defer cancel()
	for i, r := range peers.Ask(ctx) {
		if n := unlisted[i]; r.ID == n.ID {
			n.Name, n.HTTP, n.Zone, n.Version, n.Listed = r.Name, r.HTTP, r.Zone, r.Version, true
		}
	}
	v.sortNodes()
	return nil
}

// notePeers adds what fixed peers wait for, and why others do not respond.
func (v *View) notePeers() {
	for _, r := range v.peers {
		switch {
		case r.Err != nil:
			v.asked = append(v.asked, r.Err.Error())
		case r.Native == "":
			v.asked = append(v.asked, "peer "+r.Peer+": not ready")
		}
		if r.Waits != "" {
			n := v.Node(r.ID)
			n.State, n.Warnings = Waiting, append(n.Warnings, r.Waits)
		}
	}
}

// list returns the nodes that etcd lists.
func (a *Asker) list(ctx context.Context) ([]registry.Record, *Etcd) {
	state := &Etcd{Endpoints: a.Config.Etcd.Endpoints}
	r, err := discovery.Open(a.Config, slog.New(slog.DiscardHandler))
	if err == nil {
		defer r.Close()
		var records []registry.Record
		if records, err = r.List(ctx); err == nil {
			state.Reachable = true
			return records, state
		}
	}
	state.Error = err.Error()
	return nil, state
}

// defaultAddresses are those of the shipped configurations.
var defaultAddresses = []string{"127.0.0.1:7080", "127.0.0.1:7081", "127.0.0.1:7082"}

// guesses returns the addresses to try without etcd: the node of the configuration, the nodes that
// it or a gateway beside it knew last, and those of the shipped configurations.
func (a *Asker) guesses() []string {
	var ask []string
	if s := &a.Config.Server; s.NativePort.On() {
		ask = append(ask, s.NativePort.Addr(s.Host()))
	}
	files := []string{a.Config.Etcd.LastKnown, filepath.Join(a.Config.Server.DataDir, shards.PeersFile)}
	gateway, err := conf.Load(existing(filepath.Join(conf.Dir, conf.GatewayFile)), conf.LoadOptions{Builtin: conf.GatewayFile})
	if err == nil { // this command does not report a wrong gateway configuration
		files = append(files, gateway.Etcd.LastKnown)
	}
	for _, file := range files {
		c := *a.Config
		c.Etcd.LastKnown = file
		r, err := discovery.Open(&c, slog.New(slog.DiscardHandler))
		if err != nil {
			continue
		}
		for _, n := range r.LastKnown() {
			ask = append(ask, n.Native)
		}
		_ = r.Close() // it has made no connection
	}
	return append(ask, defaultAddresses...)
}

// existing returns path if the file exists, and "" otherwise.
func existing(path string) string {
	if _, err := os.Stat(path); err != nil {
		return ""
	}
	return path
}
