//go:build linux

package fresh_test

import (
	"errors"
	"flag"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
)

var alertsFlag = flag.Bool("alerts", false, "check the shipped alerts in Prometheus")

const (
	// consequencesWithin is how long the consequences of a fault take to become pending alerts. A
	// node or a feed is late after 20 s, and a scrape and an evaluation must follow.
	consequencesWithin = 30 * time.Second
	alertWithin        = 2 * time.Minute
	clockError         = 4 * time.Minute // outlasts a fault, but leaves new certificates valid
)

// machineWarnings measure the machine that runs the test, which may be slow or filling up.
var machineWarnings = []string{"KamaitachiDiskSlow", "KamaitachiDiskFillsUp", "KamaitachiRequestsSlow"}

// TestOneAlertForEachFault has one Prometheus scrape two clusters, whose faults overlap. The first
// cluster runs the shipped program, and its targets have no label cluster. The second runs a build
// whose wall clock can be shifted, which needs amd64. Prometheus loads the shipped rules with all
// waits divided by three. Each query of the dashboard must return data.
func TestOneAlertForEachFault(t *testing.T) {
	if !*alertsFlag {
		t.Skip("make alerts runs it")
	}
	settable := buildWithSettableClock(t)
	first, second := deployMonitored(t, clustertest.Program(t)), deployMonitored(t, settable)
	began := time.Now()
	p := startPrometheus(first.layout, first.scrapeJobs("")+second.scrapeJobs("second"))
	type stage struct {
		name string
		run  func(*testing.T)
	}
	plans := map[*monitored][]stage{
		first: {{"healthy", first.stayHealthy}, {"dashboard", first.checkDashboard}, {"failover and rolling restart", first.restartAll},
			{"dead node", first.loseNode}, {"dead feeder", first.loseFeeders}, {"lost majority", first.loseMajority}},
		second: {{"healthy", second.stayHealthy}, {"dashboard", second.checkDashboard}, {"dead loader", second.loseLoader},
			{"slave ahead", second.setSlaveAhead}, {"master behind", second.setMasterBehind}, {"master ahead", second.setMasterAhead}},
	}
	for m := range plans {
		m.awaitScrapes(t, p)
		m.checked = began
	}
	var running sync.WaitGroup
	for m, stages := range plans {
		running.Go(func() {
			defer m.showLogsOnFailure(t)
			for _, s := range stages {
				if !t.Run(s.name, s.run) {
					return // the fault may not be repaired
				}
			}
		})
	}
	running.Wait()
	p.checkRules(t)
	for _, labels := range p.firedSince(t, began) {
		if !first.owns(labels) && !second.owns(labels) {
			t.Errorf("an alert names no cluster: %v", labels)
		}
	}
}

func (m *monitored) stayHealthy(t *testing.T) {
	time.Sleep(consequencesWithin)
	m.expectRecovery(t, nil)
}

func (m *monitored) restartAll(t *testing.T) {
	master := m.awaitRoles(t)["master"][0]
	m.kill(master)
	eventually(t, failoverLimit, "another node is the master", func() error {
		if !slices.ContainsFunc(nodes, func(name string) bool { return m.roleOf(name) == "master" }) {
			return errors.New("there is none")
		}
		return nil
	})
	m.start(master)
	m.awaitReady(master, "/readyz")
	for _, name := range slices.Concat(servers, feeders) {
		m.stop(name)
		m.start(name)
		if slices.Contains(servers, name) {
			m.awaitReady(name, "/readyz")
		}
		m.awaitRoles(t)
	}
	m.stayHealthy(t)
}

func (m *monitored) loseNode(t *testing.T) {
	master := m.awaitRoles(t)["master"][0]
	down := critical{"KamaitachiProcessDown", m.instance(master) + " does not respond"}
	m.kill(master)
	m.expectCritical(t, down)
	m.start(master)
	m.expectRecovery(t, []critical{down}, "KamaitachiMemberLost", "KamaitachiGatewayLacksNodes")
}

func (m *monitored) loseMajority(t *testing.T) {
	slaves := m.awaitRoles(t)["slave"]
	noMaster := critical{"KamaitachiNoMaster", "the cluster " + m.name + " has no master"}
	each(slaves, m.kill)
	m.expectCritical(t, noMaster)
	each(slaves, m.start)
	m.expectRecovery(t, []critical{noMaster}, "KamaitachiProcessDown", "KamaitachiGatewayLacksNodes", "KamaitachiRequestsRefused")
}

// The three feeds of a layout share their feeders.
var (
	deadFeeder = critical{"KamaitachiFeedStopped", "one of 3 that stopped together, is failing or lagging, or its feeder is not running"}
	deadLoader = critical{"KamaitachiTableDelayed", "the table prices is delayed: expected data has not arrived"}
)

func (m *monitored) loseFeeders(t *testing.T) {
	each(feeders, m.kill)
	m.expectCritical(t, deadFeeder)
	each(feeders, m.start)
	m.expectRecovery(t, []critical{deadFeeder}, "KamaitachiProcessDown")
}

func (m *monitored) loseLoader(t *testing.T) {
	m.stopLoader()
	m.expectCritical(t, deadLoader)
	m.startLoader()
	m.expectRecovery(t, []critical{deadLoader})
}

func wrongClock(host string) critical {
	return critical{"KamaitachiClockWrong", "the clock of the host " + host + " is wrong by"}
}

// setSlaveAhead chooses a slave that shares its host with a feeder.
func (m *monitored) setSlaveAhead(t *testing.T) {
	host := hostOfNode(m.awaitRoles(t)["slave"][0])
	m.setClock(host, clockError)
	m.expectCritical(t, wrongClock(host))
	m.setClock(host, 0)
	m.expectRecovery(t, []critical{wrongClock(host)})
}

// setMasterBehind makes all heartbeats and changes look old to the slaves. A feeder that then dies
// must still have its alert.
func (m *monitored) setMasterBehind(t *testing.T) {
	host := hostOfNode(m.awaitRoles(t)["master"][0])
	m.setClock(host, -clockError)
	time.Sleep(consequencesWithin) // a false alert must have the time to fire
	m.expectCritical(t, wrongClock(host))
	each(feeders, m.kill)
	m.expectCritical(t, wrongClock(host), deadFeeder)
	m.setClock(host, 0)
	each(feeders, m.start)
	m.expectRecovery(t, []critical{wrongClock(host), deadFeeder}, "KamaitachiProcessDown")
}

// setMasterAhead makes all changes look new to the slaves, so only the master sees a dead loader.
func (m *monitored) setMasterAhead(t *testing.T) {
	host := hostOfNode(m.awaitRoles(t)["master"][0])
	m.setClock(host, clockError)
	time.Sleep(4 * tickInterval) // so that the last change has the wrong time
	m.stopLoader()
	m.expectCritical(t, wrongClock(host), deadLoader)
	m.setClock(host, 0)
	m.startLoader()
	m.expectRecovery(t, []critical{wrongClock(host), deadLoader})
}

func each(names []string, do func(name string)) {
	for _, name := range names {
		do(name)
	}
}

// critical is an expected critical alert, with a part of its summary.
type critical struct{ name, summary string }

// owns reports whether an alert belongs to the cluster. A feeder does not tell its cluster, so it
// is known by its address.
func (m *monitored) owns(labels map[string]string) bool {
	return labels["cluster"] == m.name || slices.Contains(m.instances(feeders), labels["instance"])
}

// active returns the pending and firing alerts of the cluster.
func (m *monitored) active(t *testing.T) []alert {
	return slices.DeleteFunc(m.prometheus.alerts(t), func(a alert) bool {
		return !m.owns(a.Labels) || slices.Contains(machineWarnings, a.Labels["alertname"])
	})
}

// expectCritical waits until the consequences of a fault have shown, the wanted alerts fire, and
// no other critical alert is even pending.
func (m *monitored) expectCritical(t *testing.T, want ...critical) {
	t.Helper()
	time.Sleep(consequencesWithin)
	eventually(t, alertWithin, fmt.Sprint("only these fire: ", want), func() error {
		active := slices.DeleteFunc(m.active(t), func(a alert) bool { return a.Labels["severity"] != "critical" })
		isMissing := func(p critical) bool {
			return !slices.ContainsFunc(active, func(a alert) bool {
				return a.State == "firing" && a.Labels["alertname"] == p.name && strings.Contains(a.Annotations.Summary, p.summary)
			})
		}
		if len(active) != len(want) || slices.ContainsFunc(want, isMissing) {
			return fmt.Errorf("the critical alerts are %+v", active)
		}
		for _, a := range active {
			t.Logf("%s: %s", a.Labels["alertname"], a.Annotations.Summary)
		}
		return nil
	})
}

// expectRecovery waits until no alert is pending or firing. It then checks that each expected
// alert has fired since the last check, with one set of labels, and nothing else except the named
// warnings.
func (m *monitored) expectRecovery(t *testing.T, expected []critical, warnings ...string) {
	t.Helper()
	eventually(t, alertWithin, "all alerts resolve", func() error {
		// A rate falls only as its range moves on. If this alert fires, the check below sees it.
		left := slices.DeleteFunc(m.active(t), func(a alert) bool { return a.Labels["alertname"] == "KamaitachiRequestsRefused" })
		if len(left) > 0 {
			return fmt.Errorf("the alerts are %+v", left)
		}
		return nil
	})
	now := time.Now()
	var got, want []string
	for _, labels := range m.prometheus.firedSince(t, m.checked) {
		switch name := labels["alertname"]; {
		case !m.owns(labels):
		case labels["severity"] == "critical":
			got = append(got, name)
		case !slices.Contains(warnings, name) && !slices.Contains(machineWarnings, name):
			t.Errorf("an unexpected warning has fired: %v", labels)
		}
	}
	for _, p := range expected {
		want = append(want, p.name)
	}
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Errorf("the critical alerts %v have fired, want %v", got, want)
	}
	m.checked = now
}
