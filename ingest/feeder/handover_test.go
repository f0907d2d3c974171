package feeder

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source/follow"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// modelCluster stores the records of feeds in the oracle.
type modelCluster struct {
	record.Client
	mutex sync.Mutex
	model *oracle.Model
	index uint64
}

func (m *modelCluster) Feed(_ context.Context, w *protocol.FeedWrite, _ ...client.CallOption) (uint64, error) {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	m.index++
	return m.index, m.model.Apply(m.index, &protocol.Write{Time: time.Now().Unix(), Feed: w})
}

func (m *modelCluster) stored() []protocol.Feed {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	return m.model.Feeds().Feeds
}

func (m *modelCluster) Feeds(_ context.Context, list *protocol.FeedList, _ ...client.CallOption) error {
	*list = protocol.FeedList{Feeds: m.stored(), Now: time.Now().Unix()}
	return nil
}

func (m *modelCluster) ClusterStatus(context.Context, ...client.CallOption) (*protocol.ClusterStatus, error) {
	return &protocol.ClusterStatus{ClusterID: "model"}, nil
}

// The states of a routedSource.
const (
	routeUp = iota
	routeRefused
	routeSilent
	routeSlow // the source accepts connections, but a query takes very long
)

// routedSource is a source behind a route that can fail.
type routedSource struct {
	follow.Method
	source.Source
	feed          *pipeline.Feed
	route, claims atomic.Int32
}

func (r *routedSource) Reach(ctx context.Context) error {
	switch r.route.Load() {
	case routeRefused:
		return errors.New("connection refused")
	case routeSilent:
		return errors.Join(errors.New("timeout"), pause.For(ctx, 10*time.Second))
	}
	return nil
}

func (r *routedSource) Follow(ctx context.Context, group follow.Group) error {
	if err := r.Reach(ctx); err != nil {
		return err
	}
	plan, err := r.feed.Mapper.NewPlan(ctx, []sqldb.Column{{Name: "subject"}, {Name: "name"}})
	if err != nil {
		return err
	}
	if err := group.Join(ctx, []*pipeline.Session{{Feed: r.feed, Plan: plan}}); err != nil {
		return err
	}
	r.claims.Add(1)
	r.feed.Record.Status.Resume()
	return group.Supervise(ctx, func(ctx context.Context) error {
		for pause.For(ctx, time.Second) == nil {
			switch r.route.Load() {
			case routeUp:
				r.feed.Record.Status.Confirm(time.Now(), 2*time.Second)
			case routeRefused:
				return errors.New("connection reset")
			}
		}
		return ctx.Err()
	})
}

// pair is a feeder and its standby, in simulated time.
type pair struct {
	*testing.T
	cluster       *modelCluster
	first, second *routedSource
}

func startPair(t *testing.T) *pair {
	p := &pair{T: t, cluster: &modelCluster{model: oracle.New()}}
	p.first = p.start()
	p.second = p.start()
	p.expect(time.Minute, 1, 0, true)
	return p
}

func (p *pair) start() *routedSource {
	db, err := sqldb.Parse("postgres://app@db/market") // it is never read
	if err != nil {
		p.Fatal(err)
	}
	o := pipeline.Options{Name: "fin", Definition: record.Definition{Database: db, From: "reports", Source: "market"},
		Heartbeat: 5 * time.Second, Log: slog.New(slog.DiscardHandler)}
	o.Table = func(context.Context) (protocol.Table, error) { return protocol.Table{Name: "fin"}, nil }
	f, err := pipeline.New(o, record.Cluster{Client: p.cluster, Retry: func(_ context.Context, call func() error) error { return call() }})
	if err != nil {
		p.Fatal(err)
	}
	g, s := groupsOf([]*pipeline.Feed{f}, o.Log)[0], &routedSource{feed: f}
	g.method, f.Origin = s, s
	var running sync.WaitGroup
	g.block = func(_ *pipeline.Feed, reason error) { p.Error(reason) }
	running.Go(func() { g.run(p.Context()) })
	p.Cleanup(running.Wait)
	synctest.Wait()
	return s
}

// expect waits, and checks how often each feeder has claimed the feed, and whether it is current.
func (p *pair) expect(after time.Duration, first, second int32, current bool) protocol.Feed {
	p.Helper()
	time.Sleep(after)
	f := p.cluster.stored()[0]
	if p.first.claims.Load() != first || p.second.claims.Load() != second || current != (!f.Failing && f.LagMillis == 0) {
		p.Fatalf("%d and %d claims, want %d and %d; the record is %+v", p.first.claims.Load(), p.second.claims.Load(), first, second, f)
	}
	return f
}

func TestAFeederWithoutItsSourceHandsOver(t *testing.T) {
	for route, within := range map[int32]time.Duration{routeRefused: 8 * time.Second, routeSilent: 20 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			p := startPair(t)
			p.first.route.Store(route)
			p.expect(within, 1, 1, true)
			p.first.route.Store(routeUp)
			p.expect(10*time.Minute, 1, 1, true)
			p.second.route.Store(route)
			p.expect(within, 2, 1, true)
		})
	}
}

func TestFeedersDoNotFlapWhileNeitherHasTheSource(t *testing.T) {
	for _, route := range []int32{routeRefused, routeSilent} {
		for _, standbyReturns := range []bool{false, true} {
			synctest.Test(t, func(t *testing.T) {
				p := startPair(t)
				p.first.route.Store(route)
				p.second.route.Store(route)
				released := p.expect(time.Minute, 1, 0, false)
				for minute := range int64(30) {
					if f := p.expect(time.Minute, 1, 0, false); f.Cursor != released.Cursor || !f.Failing || f.LagMillis < 60_000*(minute+1) {
						t.Fatalf("in minute %d the record is %+v", minute+2, f)
					}
				}
				if standbyReturns {
					p.second.route.Store(routeUp)
					p.expect(35*time.Second, 1, 1, true)
				} else {
					p.first.route.Store(routeUp)
					p.expect(35*time.Second, 2, 0, true)
				}
			})
		}
	}
}

func TestASlowSourceCausesLagButNoHandover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startPair(t)
		p.first.route.Store(routeSlow)
		p.second.route.Store(routeSlow)
		before := p.expect(10*time.Minute, 1, 0, false)
		p.first.route.Store(routeRefused)
		if after := p.expect(time.Minute, 1, 1, false); before.LagMillis < 590_000 || after.LagMillis < 650_000 {
			t.Errorf("the lag is %d ms before a handover, and %d ms after it", before.LagMillis, after.LagMillis)
		}
	})
}
