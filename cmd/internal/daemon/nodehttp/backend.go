// Package nodehttp is a node as the JSON endpoints see it: reads are answered by the node itself,
// writes go to the master of its cluster, and a node that is not open yet says what it waits for.
package nodehttp

import (
	"context"

	"github.com/kamaitachi/kamaitachi/httpcompat"
	"github.com/kamaitachi/kamaitachi/internal/net/admission"
	"github.com/kamaitachi/kamaitachi/server"
)

// Backend is a node as the JSON endpoints see it.
type Backend struct {
	*server.Node
	Forwarder *Forwarder   // of a node of a cluster; else nil
	Listed    func() error // why others do not find the node, or nil; nil = it need not be found
}

var (
	_ httpcompat.Backend        = (*Backend)(nil)
	_ httpcompat.LocalBackend   = (*Backend)(nil)
	_ httpcompat.IndexedBackend = (*Backend)(nil)
)

// NewReplyCache gives the endpoints access to the replies that the node keeps.
func (b *Backend) NewReplyCache() httpcompat.ReplyCache {
	if c := b.Node.NewReplyCache(); c != nil {
		return c
	}
	return nil
}

// AnswerGateways has the node answer the queries that gateways pass on as they came to their JSON
// endpoints, as h would.
func (b *Backend) AnswerGateways(h *httpcompat.Handler) {
	b.AnswerJSON(func() server.JSONAnswers {
		querier, cached := b.Passed()
		if cached == nil {
			return h.NewAnswers(querier, nil)
		}
		return h.NewAnswers(querier, cached)
	})
}

// Inline gives the endpoints the reads that event loops can serve.
func (b *Backend) Inline() (httpcompat.LoopReader, error) {
	return b.Node.Inline(), server.ErrWouldBlock
}

// Workers gives the endpoints the workers of the node.
func (b *Backend) Workers() (admission.Workers, httpcompat.Querier) { return b.Node.Workers() }

// Health is that of a node.
func (b *Backend) Health() httpcompat.Health { return httpcompat.Health{} }

// Ready checks that the data are loaded and, of a node of a cluster, that it has caught up and that
// others find it.
func (b *Backend) Ready(context.Context) []httpcompat.Check {
	data, replication := b.Node.Readiness()
	_, full := b.Node.Disk()
	checks := []httpcompat.Check{{Name: "data", Err: data}, {Name: "disk", Err: full, Minor: true}}
	if b.Clustered() {
		checks = append(checks, httpcompat.Check{Name: "replication", Err: replication})
	}
	if b.Listed != nil {
		checks = append(checks, httpcompat.Check{Name: "registration", Err: b.Listed()})
	}
	return checks
}

// Breakers are none besides those of the endpoints: a node's reads ask nobody.
func (b *Backend) Breakers() []httpcompat.Breaker { return nil }

// Stats are the node's figures.
func (b *Backend) Stats(ctx context.Context) (httpcompat.Stats, error) {
	figures, err := b.Node.Stats(ctx)
	return httpcompat.Stats{Figures: figures, Timed: b.Node.Timed()}, err
}

// ResetCache starts the counters anew.
func (b *Backend) ResetCache(ctx context.Context) error { return b.Node.ResetCounters(ctx) }
