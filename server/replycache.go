package server

import (
	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/cache"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// replies are the replies that a node keeps. Clients of all versions share each protocol.Result,
// whose fields depend on the request and never on the features of a connection.
type replies = cache.Replies[engine.Dependency]

// repliesScratch is working memory of finding a reply and keeping it.
type repliesScratch struct {
	query  cache.Query[engine.Dependency]
	on     []engine.Dependency
	screen screenKey
}

// keep keeps the reply to a query that was sent as request, which was computed at the applied
// index.
func (r *repliesScratch) keep(n *Node, t cache.Transport, op byte, request []byte, applied uint64, q protocol.Query, reply []byte) {
	var known bool
	if r.on, known = n.engine.AppendDependencies(r.on[:0], q); known {
		n.replies.Put(&r.query, t, op, request, applied, r.on, reply)
	}
}

// ReplyCache is another front's access to the replies that the node keeps. It serves one request at
// a time.
type ReplyCache struct {
	n       *Node
	k       repliesScratch
	counted bool // requests are, elsewhere
}

// NewReplyCache returns nil if the node keeps no replies.
func (n *Node) NewReplyCache() *ReplyCache {
	if n.replies == nil {
		return nil
	}
	return &ReplyCache{n: n}
}

// Find returns the cached answer to a query and the applied index that it shows, if there is one
// that still holds; it is valid until c is used again. kind distinguishes requests of equal bytes.
func (r *ReplyCache) Find(kind byte, request []byte) (answer []byte, applied uint64, ok bool) {
	if r.n.closed.Load() || r.n.unready.Load() {
		return nil, 0, false
	}
	if answer, applied, ok = r.n.replies.Find(&r.k.query, cache.JSON, kind, request); ok && !r.counted {
		r.n.hits.direct.Add(1)
	}
	return answer, applied, ok
}

// Wanted reports whether the answer that Find has not found is worth a Put.
func (r *ReplyCache) Wanted() bool { return r.k.query.Keep }

// Put keeps the answer to a query.
func (r *ReplyCache) Put(kind byte, request []byte, applied uint64, q protocol.Query, answer []byte) {
	r.k.keep(r.n, cache.JSON, kind, request, applied, q, answer)
	r.k.query.Trim()
}

// cached appends the reply to a request, if one is kept that still holds.
func (s *scratch) cached(n *Node, out []byte, h *protocol.RequestHeader, payload []byte) (_ []byte, ok bool) {
	isScreen, key := h.Op == protocol.OpScreen, &s.replies.screen
	if isScreen {
		if !key.set(n, wire.FeaturesOf(s.conn), payload) {
			return out, false
		}
		payload = key.text
	}
	reply, applied, ok := n.replies.Find(&s.replies.query, cache.Native, byte(h.Op), payload)
	if !ok || isScreen && applied != key.applied {
		return out, false
	}
	start := len(out)
	out = protocol.BeginReply(out, &protocol.ReplyHeader{ID: h.ID, Applied: applied})
	return protocol.FinishFrame(append(out, reply...), start), true
}
