package membership

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/internal/cluster/registry"
	"github.com/kamaitachi/kamaitachi/internal/cluster/roster"
	"github.com/kamaitachi/kamaitachi/server"
)

// useRoster makes a node find its cluster among cluster.peers.
func (m *Membership) useRoster(ctx context.Context, o *server.Cluster) {
	m.roster.Secret, o.Describe = o.Secret, m.roster.Describe
	admit := func(state roster.State) func(cluster, node string) (string, bool, error) {
		return func(cluster, node string) (string, bool, error) {
			m.roster.Publish(roster.Description{
				Record: registry.Record{ID: node, Name: m.c.Server.ServiceName, Replication: o.Advertise, Version: m.version},
				State:  state, Cluster: m.c.Cluster.Name, Peers: slices.Sorted(slices.Values(m.c.Cluster.Peers)),
				Voter: m.c.Server.Voter, Prefers: m.c.Server.Mode == conf.Master,
			})
			defer m.roster.Publish(roster.Description{State: roster.Opening})
			stop, err := m.roster.Listen(o.Listen, m.log)
			if err != nil {
				return "", false, err
			}
			defer stop()
			return m.admit(ctx, func(err error) bool { return !errors.Is(err, roster.ErrHasData) }, func() (string, bool, error) {
				existing, err := m.roster.Attempt(ctx, m.c.Server.Expect)
				return cmp.Or(m.c.Cluster.ID, existing, cluster), existing == "", err
			})
		}
	}
	o.Admit, o.AdmitSeed = admit(roster.Empty), admit(roster.Seed)
}

// describe publishes the record of an open node to its peers.
func (m *Membership) describe(r registry.Record) {
	state := roster.Joining
	if m.founded || m.node.Applied() > 0 {
		state = roster.Member
	}
	r.Admin = "" // nobody needs it, and anybody may ask
	m.roster.Publish(roster.Description{Record: r, State: state, Cluster: m.c.Cluster.Name})
}
