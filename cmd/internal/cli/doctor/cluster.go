package doctor

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/clusterview"
	"github.com/kamaitachi/kamaitachi/cmd/internal/daemon"
	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
)

// examineCluster looks at the cluster of the first program that belongs to one, from outside.
func examineCluster(ctx context.Context, s subject, all []*program, o *Options) {
	i := slices.IndexFunc(all, func(p *program) bool { return p.conf.Server.Mode != conf.Standalone })
	if i < 0 {
		return
	}
	p := all[i]
	a := &clusterview.Asker{Config: p.conf, Timeout: o.Timeout, Addresses: p.conf.Gateway.Nodes}
	a.Token, _ = daemon.Token(p.conf) // access says why there is none
	v, err := a.View(ctx)
	if err != nil {
		s.fault("state", err, "")
		return
	}
	runs := slices.ContainsFunc(all, func(p *program) bool { return p.runs })
	fault := v.Fault()
	silent := errors.Is(fault, clusterview.ErrNoAnswer)
	if e := v.Etcd; e != nil && !e.Reachable {
		s.etcd(e, runs || !silent || slices.ContainsFunc(all, (*program).isNew))
	}
	switch {
	case silent && !runs:
		s.ok("state", "no program of the cluster responds, and none is running on this machine")
		return
	case v.Mixed() != nil:
		s.fault("state", fault, "`kamaitachi status` shows the nodes of each cluster")
	case v.Stream != nil:
		s.stream(v, p.conf.Checkpoint.Every, time.Now())
		for _, other := range all {
			other.shardIn(v)
		}
	case fault != nil:
		s.fault("state", fault, "`kamaitachi status` lists the missing nodes: start them, or fix the network between the replication ports")
	case v.Voters == 1:
		s.ok("state", "one voter, which accepts writes")
	default:
		s.ok("state", "%d voters, and the master reaches a majority", v.Voters)
	}
	s.nodes(v.Nodes)
	s.feeds(v.Feeds)
	s.lateData(v.Delayed)
	s.definitions(ctx, a, v.Nodes)
	s.versions(v.Nodes, o.Version)
	s.clocks(v.Clocks, v.Nodes)
}

// etcd reports that etcd is away, which a cluster that is stopped as a whole has in common with its
// nodes.
func (s subject) etcd(e *clusterview.Etcd, needed bool) {
	level := Warning
	if needed {
		level = Problem
	}
	s.add(level, "etcd", strings.Join(e.Endpoints, ", ")+" is not usable: "+e.Error,
		"start etcd, or correct the endpoints and credentials in [etcd]; nodes with data keep running without it, but new nodes and gateways wait")
}

// nodes reports nodes that are silent, and what the others warn of.
func (s subject) nodes(nodes []clusterview.Node) {
	for _, n := range nodes {
		name := cmp.Or(n.Name, n.Native, n.ID)
		if n.State == clusterview.Unreachable && n.Vote != "none" {
			s.problem("nodes", "check that it is running, and read the end of its log; if it is lost for good: kamaitachi member remove "+shellword.Quote(n.ID),
				"%s does not respond at %s", name, cmp.Or(n.Native, n.Replication))
		}
		for _, warning := range n.Warnings {
			found, cure, _ := strings.Cut(warning, "; ")
			s.problem("nodes", cure, "%s: %s", name, found)
		}
	}
}

// versions reports nodes that run different versions.
func (s subject) versions(nodes []clusterview.Node, own string) {
	by := map[string][]string{}
	for _, n := range nodes {
		if n.Version != "" {
			by[n.Version] = append(by[n.Version], cmp.Or(n.Name, n.Native, n.ID))
		}
	}
	switch versions := slices.Sorted(maps.Keys(by)); {
	case len(versions) > 1:
		var parts []string
		for _, v := range versions {
			parts = append(parts, v+" on "+strings.Join(by[v], ", "))
		}
		s.warn("versions", "upgrade the older nodes, one at a time", "the nodes run different versions: %s", strings.Join(parts, "; "))
	case len(versions) == 1 && versions[0] != own:
		s.warn("versions", "restart the nodes if they should run this version", "the nodes run %s, but this program is %s", versions[0], own)
	case len(versions) == 1:
		s.ok("versions", "all nodes run %s", versions[0])
	}
}

// clocks reports the clocks that are wrong. Delays, queries about now, and certificates go by them.
func (s subject) clocks(c *clusterview.Clocks, nodes []clusterview.Node) {
	if c == nil {
		return // nodes says so if all are silent
	}
	for _, warning := range c.Warnings {
		s.problem("clocks", clusterview.ClockRemedy, "%s", warning)
	}
	if len(c.Warnings) == 0 {
		compared := slices.DeleteFunc(slices.Clone(nodes), func(n clusterview.Node) bool { return n.SkewSeconds == nil })
		s.ok("clocks", "the clocks of %d nodes and of this machine agree within %s", len(compared), clusterview.MaxSkew)
	}
}
