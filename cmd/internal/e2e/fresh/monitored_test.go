//go:build linux

package fresh_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/test/testport"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// servers are the nodes and the gateway of a monitored layout.
var servers = slices.Concat(nodes, gateways[:1])

// pricesCalendar expects a new price every ten seconds, at any time.
const pricesCalendar = "tables: {prices: {calendars: {always: {zone: UTC, weekdays: mon-sun, every: 10s}}}}"

// monitored is a layout with a gateway, a loader and a customer, which Prometheus scrapes.
type monitored struct {
	*layout
	prometheus *prometheus
	name       string    // in the label cluster of its alerts
	checked    time.Time // up to which its alerts have been judged
	market     market
	stopLoader func()
}

// deployMonitored starts a layout with a program. Each host has a clock of its own.
func deployMonitored(t *testing.T, program string) *monitored {
	dir, err := os.MkdirTemp(t.ArtifactDir(), "layout")
	must(t, err)
	l := newLayoutIn(t, dir, program, "testdata/schema.sql")
	defer l.showLogsOnFailure(t)
	l.run("kamaitachi feed init " + l.db.Address + " > feeds.ini")
	web, native, _ := l.initCluster()
	var addresses []string
	for i, name := range nodes {
		p := l.processes[name]
		p.line, addresses = withClockOf(hostOf(i), p.line), append(addresses, p.native)
	}
	for i, name := range feeders {
		p, address := l.processes[name], hostOf(i)+":"+testport.Port(t)
		p.line, p.url = withClockOf(hostOf(i), p.line+" -metrics "+address), "http://"+address
	}
	gateway, host := gateways[0], hostOf(len(nodes))
	l.processes[gateway] = &process{line: l.gatewayLine(gateway, host, host, web, native, addresses), native: host + ":" + native,
		url: "https://" + host + ":" + web}
	l.startAll(slices.Concat(servers, feeders))

	m := &monitored{layout: l}
	m.startLoader()
	t.Cleanup(func() { m.stopLoader() })
	must(t, os.WriteFile(filepath.Join(l.dir, "calendar.yaml"), []byte(pricesCalendar), 0o600))
	l.run(". cluster/admin.env; kamaitachi catalog apply calendar.yaml")
	l.run(". cluster/admin.env; kamaitachi backup -keep 1 backups")
	m.startCustomer()
	return m
}

func (m *monitored) startLoader() {
	ctx, cancel := context.WithCancel(m.t.Context())
	var running sync.WaitGroup
	running.Go(func() { m.market.trade(ctx, m.db.URL, rand.New(rand.NewPCG(1, 1))) })
	m.stopLoader = func() {
		cancel()
		running.Wait()
	}
}

// startCustomer sends screens through the gateway, of which some have a typing error. Other tests
// judge the responses.
func (m *monitored) startCustomer() {
	c, ctx := m.connect(gateways[0]), m.t.Context()
	var running sync.WaitGroup
	m.t.Cleanup(running.Wait)
	running.Go(func() {
		for pause.For(ctx, time.Second) == nil {
			for _, where := range []string{"close > 0", "close > 0", "closed > 0"} {
				_ = c.Screen(ctx, &protocol.Screen{Table: "prices", Where: where}, new(protocol.ScreenResult))
			}
		}
	})
}

// instance returns the address at which Prometheus scrapes a process.
func (m *monitored) instance(name string) string {
	_, address, _ := strings.Cut(m.processes[name].url, "://")
	return address
}

func (m *monitored) instances(names []string) (all []string) {
	for _, name := range names {
		all = append(all, m.instance(name))
	}
	return all
}

// scrapeJobs returns the jobs of the layout, whose targets get a label cluster unless that is "".
// Each layout needs its own jobs for its credentials, but all targets have the shipped label job.
func (m *monitored) scrapeJobs(cluster string) string {
	return fmt.Sprintf(`  - job_name: servers-%[1]s
    scheme: https
    tls_config: {ca_file: "%[2]s/cluster/ca.pem"}
    authorization: {credentials_file: "%[2]s/cluster/monitor.token"}
    static_configs: [{targets: ["%[3]s"], labels: {job: kamaitachi, cluster: %[1]q}}]
  - job_name: feeders-%[1]s
    static_configs: [{targets: ["%[4]s"], labels: {job: kamaitachi-feeder, cluster: %[1]q}}]
`, cluster, m.dir, strings.Join(m.instances(servers), `", "`), strings.Join(m.instances(feeders), `", "`))
}

// awaitScrapes waits until Prometheus has scraped all processes, and learns the cluster's name.
func (m *monitored) awaitScrapes(t *testing.T, p *prometheus) {
	all := m.instances(slices.Concat(servers, feeders))
	eventually(t, startWithin, "Prometheus scrapes all processes", func() error {
		if seen := p.query(t, fmt.Sprintf(`kamaitachi:clock_offset_seconds{instance=~%q}`, strings.Join(all, "|"))); len(seen) != len(all) {
			return fmt.Errorf("it knows the clocks %v", seen)
		}
		return nil
	})
	m.prometheus, m.name = p, p.query(t, fmt.Sprintf(`kamaitachi_info{instance=%q}`, all[0]))[0].Metric["cluster"]
}

// hostOfNode returns the host of a node, which the feeder of the same position shares.
func hostOfNode(name string) string { return hostOf(slices.Index(nodes, name)) }
