package feeder

import (
	"fmt"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source"
	"github.com/kamaitachi/kamaitachi/internal/query/feedstate"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// The defaults of all three servers.
const (
	primaryHeartbeat = 30 * time.Second
	replicaTimeout   = time.Minute
)

// idleReplica is a replica of an idle primary.
type idleReplica struct {
	*script
	showsHeartbeats bool
	heartbeats      int
	contact         time.Time
}

func (i *idleReplica) report(down bool) {
	link := source.Link{Down: down, Timeout: replicaTimeout}
	if i.showsHeartbeats {
		link.Progress, link.Heartbeat = fmt.Sprint(i.heartbeats), primaryHeartbeat
	}
	i.db.Replica.Store(&source.Replica{Stopped: down, Links: []source.Link{link}})
}

func (i *idleReplica) beat() {
	i.heartbeats, i.contact = i.heartbeats+1, time.Now()
	i.report(false)
}

// isLate checks that queries have a notice, which dates from the last contact or a little earlier.
func (i *idleReplica) isLate() {
	i.t.Helper()
	s := feedstate.Staleness([]protocol.Feed{*i.record()}, []string{i.feed}, time.Now().Unix())
	if early := i.contact.Unix() - s.Since; !s.IsStale() || early < 0 || early > 90 {
		i.t.Fatalf("the last contact was at %d, and the notice is %+v", i.contact.Unix(), s)
	}
}

func TestAReplicaIsLateFromItsLastContact(t *testing.T) {
	cases := map[string]func(*idleReplica){
		"a missing heartbeat": func(r *idleReplica) {
			r.wait(primaryHeartbeat + 8*time.Second)
			r.isLate()
			r.restart()
			r.wait(5 * time.Second)
			r.isLate()
		},
		"a timeout": func(r *idleReplica) {
			r.wait(replicaTimeout)
			r.report(true)
			r.wait(3 * time.Second)
			r.isLate()
		},
		"a closed link": func(r *idleReplica) {
			r.wait(10 * time.Second)
			r.report(true)
			r.wait(15 * time.Second)
			r.isLate()
		},
		"a timeout without a feeder": func(r *idleReplica) {
			r.wait(25 * time.Second)
			r.feeders[0].stop()
			r.wait(replicaTimeout)
			r.report(true)
			for range 3 {
				r.restart()
				r.wait(5 * time.Second)
				r.isLate()
			}
		},
	}
	for name, lose := range cases {
		for _, poll := range []time.Duration{0, 30 * time.Second} {
			runScript(t, fmt.Sprint(name, ", poll ", poll), singleFeed, func(o *pipeline.Options) { o.Poll = poll }, func(s *script) {
				r := &idleReplica{script: s, showsHeartbeats: name != "a timeout"}
				for range 3 {
					r.beat()
					s.staysCurrent(primaryHeartbeat + time.Second)
				}
				r.beat()
				lose(r)
				r.beat()
				s.wait(5 * time.Second)
				s.staysCurrent(20 * time.Second)
			})
		}
	}
}
