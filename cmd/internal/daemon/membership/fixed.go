package membership

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"

	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/internal/cluster/registry"
	"github.com/kamaitachi/kamaitachi/internal/cluster/roster"
	"github.com/kamaitachi/kamaitachi/server"
)

// errUndescribed is the reason why a node is not ready.
var errUndescribed = errors.New("the node gives its peers no client addresses until it is ready")

// fixedPeers is the directory of a cluster whose nodes ask each other, at cluster.peers.
type fixedPeers struct {
	c         *conf.Config
	log       *slog.Logger
	version   string
	admission *admission
	roster    *roster.Node
	node      *server.Node
}

func (f *fixedPeers) configure(ctx context.Context, o *server.Cluster) {
	f.roster.Secret, o.Describe = o.Secret, f.roster.Describe
	o.Peers = f.c.Cluster.Peers
	admit := func(state roster.State) func(cluster, node string) (string, bool, error) {
		return func(cluster, node string) (string, bool, error) {
			f.roster.Publish(roster.Description{
				Record: registry.Record{ID: node, Name: f.c.Server.ServiceName, Replication: o.Advertise, Version: f.version},
				State:  state, Cluster: f.c.Cluster.Name, Peers: slices.Sorted(slices.Values(f.c.Cluster.Peers)),
				Voter: f.c.Server.Voter, Prefers: f.c.Server.Mode == conf.Master,
			})
			defer f.roster.Publish(roster.Description{State: roster.Opening})
			stop, err := f.roster.Listen(o.Listen, f.log)
			if err != nil {
				return "", false, err
			}
			defer stop()
			return f.admission.admit(ctx, func(err error) bool { return !errors.Is(err, roster.ErrHasData) }, func() (string, bool, error) {
				existing, err := f.roster.Attempt(ctx, f.c.Server.Expect)
				return cmp.Or(f.c.Cluster.ID, existing, cluster), existing == "", err
			})
		}
	}
	o.Admit, o.AdmitSeed = admit(roster.Empty), admit(roster.Seed)
}

func (f *fixedPeers) enter(_ context.Context, n *server.Node, _ registry.Record) error {
	f.node = n
	return nil
}

func (f *fixedPeers) publish(r registry.Record) {
	state := roster.Joining
	if f.admission.founded || f.node.Applied() > 0 {
		state = roster.Member
	}
	r.Admin = "" // nobody needs it, and anybody may ask
	f.roster.Publish(roster.Description{Record: r, State: state, Cluster: f.c.Cluster.Name})
}

func (*fixedPeers) addresses(context.Context) []string { return nil }

func (*fixedPeers) misconfigured(_ context.Context, rejected bool) string {
	if rejected {
		return "a peer rejects this node: check server.data_dir, cluster.id, cluster.peers and cluster.secret_file"
	}
	return ""
}

func (*fixedPeers) check(served bool) (found bool, err error) {
	if !served {
		return false, errUndescribed
	}
	return true, nil
}

// The node itself serves its description, so nothing outlasts the node.
func (*fixedPeers) leave() {}
func (*fixedPeers) close() {}
