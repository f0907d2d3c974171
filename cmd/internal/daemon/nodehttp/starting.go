package nodehttp

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/httpcompat"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/query/watch"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Starting implements the JSON endpoints for a node that is opening: health checks say what it
// waits for, and all other requests are answered as unavailable with that reason.
type Starting struct {
	c     *conf.Config
	waits func() error                 // what the node waits for before it opens its data, or nil
	space atomic.Pointer[func() error] // returns why a write waits for space, or nil; nil until the disk is watched
	began time.Time
}

var _ httpcompat.Backend = (*Starting)(nil)

// NewStarting returns the backend of a node that is opening. waits returns what the node waits for
// before it opens its data, or nil.
func NewStarting(c *conf.Config, waits func() error) *Starting {
	return &Starting{c: c, waits: waits, began: time.Now()}
}

// Call rejects every operation.
func (s *Starting) Call(context.Context, operation.Call) (uint64, error) { return 0, s.unavailable() }

// Watches returns nil, since there is nothing to watch yet.
func (s *Starting) Watches() *watch.Hub { return nil }

// Staleness reports no delay, since the node serves no data.
func (s *Starting) Staleness(time.Time) protocol.Staleness { return protocol.Staleness{} }

// Delays returns nil for the same reason.
func (s *Starting) Delays() *httpcompat.DelayBoard { return nil }

// Watch sets the function that returns why the node waits for space, or nil.
func (s *Starting) Watch(waits func() error) { s.space.Store(&waits) }

// full returns why the node waits for space, or nil.
func (s *Starting) full() error {
	if waits := s.space.Load(); waits != nil {
		return (*waits)()
	}
	return nil
}

// why returns what the node waits for.
func (s *Starting) why() error {
	if waits := s.waits(); waits != nil {
		return waits
	}
	if full := s.full(); full != nil {
		return fmt.Errorf("%w its data and waiting for disk space: %w", errOpening, full)
	}
	return fmt.Errorf("%w its data in %s", errOpening, s.c.Server.DataDir)
}

var errOpening = errors.New("the node is opening")

// unavailable returns the error of every query and write.
func (s *Starting) unavailable() error {
	return protocol.Errorf(protocol.CodeUnavailable, "the node is starting: %v", s.why())
}

// Health reports that the process runs.
func (s *Starting) Health() httpcompat.Health { return httpcompat.Health{} }

// Ready returns what the node waits for.
func (s *Starting) Ready(context.Context) []httpcompat.Check {
	if waits := s.waits(); waits != nil {
		return []httpcompat.Check{{Name: "cluster", Err: waits}}
	}
	checks := []httpcompat.Check{{Name: "data", Err: s.why()}}
	if full := s.full(); full != nil {
		checks = append(checks, httpcompat.Check{Name: "disk", Err: full, Minor: true})
	}
	return checks
}

// Stats returns 0 for all figures about data, since none are open yet; "starting" has the reason.
func (s *Starting) Stats(context.Context) (httpcompat.Stats, error) {
	var all httpcompat.Stats
	for _, name := range httpcompat.StatNames {
		f := protocol.Stat{Name: name}
		switch name {
		case "role":
			f.Text = string(s.c.Server.Mode)
		case "uptime_seconds":
			f.Number = time.Since(s.began).Seconds()
		case "cache_hit_rate":
			f.Number = httpcompat.HitRate(0, 0)
		case "cache_max_bytes":
			f.Number = float64(s.c.Cache.MaxBytes)
		}
		all.Figures = append(all.Figures, f)
	}
	all.Figures = append(all.Figures, protocol.Stat{Name: "starting", Text: s.why().Error()})
	return all, nil
}

// Cluster returns the node alone: it does not know the others yet.
func (s *Starting) Cluster(ctx context.Context) (httpcompat.Stats, error) {
	all, err := s.Stats(ctx)
	all.Nodes = []httpcompat.NodeStats{{Node: s.c.Server.ServiceName, Figures: all.Figures}}
	return all, err
}

// Requests returns an error.
func (s *Starting) Requests(context.Context, *protocol.RequestList) error { return s.unavailable() }

// Breakers returns none.
func (s *Starting) Breakers() []httpcompat.Breaker { return nil }

// ResetCache returns an error.
func (s *Starting) ResetCache(context.Context) error { return s.unavailable() }
