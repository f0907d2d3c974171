//go:build linux

package fresh_test

import (
	"errors"
	"math/rand/v2"
	"slices"
	"strconv"
	"syscall"

	"github.com/kamaitachi/kamaitachi/internal/test/relay"
)

// fault is a failure of processes or of links. It names processes by the roles of cast.
type fault struct {
	kind string // kill, freeze or cut
	of   string
	to   string // the other end of links; "" = the fault is one of processes
	// Watchers that have only these servers need not become current while the fault lasts.
	unreachable string // their clients get no event
	outdated    string // they respond, but may lack new prices
}

func (f fault) String() string {
	if f.to == "" {
		return f.kind + "-" + f.of
	}
	return f.kind + "-" + f.of + "-to-" + f.to
}

// allFaults kills and freezes each process, and cuts and freezes each link.
func allFaults() []fault {
	all := []fault{{kind: "freeze", of: "walsender", outdated: "servers"}, {kind: "kill", of: "feeders", outdated: "servers"}}
	for _, f := range []fault{
		{of: "master", unreachable: "master"},
		{of: "slave", unreachable: "slave"},
		{of: "gateway", unreachable: "gateway"},
		{of: "host", unreachable: "host"},
		{of: "feeder"},
		{of: "standby"},
		{of: postgres, outdated: "servers"},

		{of: "master", to: "nodes", outdated: "master"},
		{of: "slave", to: "nodes", outdated: "slave"},
		{of: "slave", to: "master", outdated: "slave"},
		{of: "slave", to: "slaves"},
		{of: "nodes", to: "nodes", outdated: "servers"},
		{of: "feeder", to: postgres},
		{of: "standby", to: postgres},
		{of: "feeders", to: postgres, outdated: "servers"},
		{of: "feeder", to: "master"},
		{of: "feeder", to: "slave"},
		{of: "feeder", to: "nodes"},
		{of: "standby", to: "nodes"},
		{of: "gateway", to: "master"},
		{of: "gateway", to: "slaves"},
		{of: "gateway", to: "nodes", outdated: "gateway"},
		{of: clients, to: "master", unreachable: "master"},
		{of: clients, to: "slaves", unreachable: "slaves"},
		{of: clients, to: "gateway", unreachable: "gateway"},
	} {
		kinds := []string{"cut", "freeze"}
		if f.to == "" {
			kinds[0] = "kill"
		}
		for _, f.kind = range kinds {
			all = append(all, f)
		}
	}
	return all
}

// cast completes the roles of the nodes and feeders. The host is that of the active feeder.
func cast(roles map[string][]string, random *rand.Rand) map[string][]string {
	one := func(names []string) []string { return []string{names[random.IntN(len(names))]} }
	feeder := roles["feeder"][0]
	return map[string][]string{
		"master": roles["master"], "slaves": roles["slave"], "slave": one(roles["slave"]), "nodes": nodes,
		"feeder": {feeder}, "standby": roles["standby"], "feeders": feeders, "host": {feeder, nodes[slices.Index(feeders, feeder)]},
		"gateway": one(gateways), "servers": slices.Concat(nodes, gateways), clients: {clients}, postgres: {postgres},
	}
}

// inject starts the fault, and returns the function that ends it.
func (f fault) inject(l *layout, roles map[string][]string) (heal func()) {
	each := func(do func(name string)) {
		for _, name := range roles[f.of] {
			do(name)
		}
	}
	switch {
	case f.to != "":
		set := func(s relay.State) {
			for _, other := range roles[f.to] {
				each(func(name string) { l.network.link(name, other).Set(s) })
			}
		}
		set(map[string]relay.State{"cut": relay.Cut, "freeze": relay.Frozen}[f.kind])
		return func() { set(relay.Up) }
	case f.kind == "kill" && f.of == postgres:
		l.server.Kill()
		return func() { l.server.Start(l.t) }
	case f.kind == "kill":
		each(l.kill)
		return func() { each(l.start) }
	case f.of == postgres:
		return freeze(l, backends(l, `SELECT split_part(pg_read_file('postmaster.pid'), E'\n', 1);
			SELECT pid FROM pg_stat_activity WHERE pid <> pg_backend_pid()`))
	case f.of == "walsender":
		return freeze(l, backends(l, "SELECT active_pid FROM pg_replication_slots"))
	}
	var pids []int
	each(func(name string) { pids = append(pids, l.processes[name].cmd.Process.Pid) })
	return freeze(l, pids)
}

// backends returns the processes of the layout's PostgreSQL that a query names.
func backends(l *layout, sql string) (pids []int) {
	for _, row := range l.db.Exec(sql) {
		pid, err := strconv.Atoi(row[0])
		must(l.t, err)
		pids = append(pids, pid)
	}
	return pids
}

func freeze(l *layout, pids []int) (thaw func()) {
	send := func(s syscall.Signal) {
		for _, pid := range pids {
			if err := syscall.Kill(pid, s); err != nil && !errors.Is(err, syscall.ESRCH) { // a backend may have ended
				l.t.Error(err)
			}
		}
	}
	send(syscall.SIGSTOP)
	return func() { send(syscall.SIGCONT) }
}
