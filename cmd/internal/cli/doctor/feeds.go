package doctor

import (
	"context"
	"fmt"
	"time"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/clusterview"
	"github.com/kamaitachi/kamaitachi/cmd/internal/daemon"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Above these a feed gets a warning, as in deploy/prometheus/alerts.yml.
const (
	maxFeedLag   = 5 * time.Minute
	maxSlotBytes = 1 << 30
)

// ownFeeds examines the feeds and the definitions of a standalone node that is running.
func (p *program) ownFeeds(ctx context.Context, timeout time.Duration) {
	s := &p.conf.Server
	if !s.NativePort.On() {
		return
	}
	a := &clusterview.Asker{Config: p.conf, Timeout: timeout, Addresses: []string{s.NativePort.Addr(s.Host())}}
	a.Token, _ = daemon.Token(p.conf)      // access says why there is none
	if v, err := a.View(ctx); err == nil { // ready says so if the node does not respond
		p.feeds(v.Feeds)
		p.lateData(v.Delayed)
		p.definitions(ctx, a, []clusterview.Node{{Native: a.Addresses[0]}})
	}
}

// lateData reports the tables that lack expected data. The other causes of delays have checks of
// their own.
func (s subject) lateData(delayed []clusterview.Delay) {
	for _, d := range delayed {
		if d.Code == protocol.NoticeDataLate {
			s.warn("calendars", "load the missing data, correct the calendar with kamaitachi catalog apply, or mark the feed as an archive", "%s", d)
		}
	}
}

// feeds reports the state of each feed.
func (s subject) feeds(feeds []clusterview.Feed) {
	for i := range feeds {
		f := &feeds[i]
		status := fmt.Sprintf("lag %s, slot %s, last success %s", f.Lag(), f.Slot(), f.Ago(f.LastSuccess))
		switch {
		case f.State == protocol.FeedFailing:
			s.problem("feeds", "fix the cause, and start the feeder again if it has stopped", "%s failed %s (%s): %s", f.Name,
				f.Ago(f.LastErrorAt), status, f.LastError)
		case f.State == protocol.FeedSilent:
			s.problem("feeds", "start the feeder, or drop the feed: a replication slot without a feeder fills the disk of its database",
				"the feeder of %s last reported %s (%s)", f.Name, f.Ago(f.Heartbeat), status)
		case f.State == protocol.FeedDegraded:
			s.warn("feeds", "fix the cause at the source; kamaitachi feed verify lists the affected rows", "%s is degraded (%s): %s", f.Name, status, f.LastError)
		case f.State == protocol.FeedLagging || f.Lag() > maxFeedLag || f.SlotBytes > maxSlotBytes:
			s.warn("feeds", "look for a long transaction at the source, and check the load of the feeder and the master", "%s is behind: %s",
				f.Name, status)
		default:
			s.ok("feeds", "%s: %s", f.Name, status)
		}
	}
}
