package httpcompat

import (
	"encoding/binary"
	"strings"

	"github.com/valyala/fasthttp"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// screenCache caches the finished JSON responses of screens for an exchange. A hit skips decoding,
// and with it the check of tables and saved screens. That is safe because only successes are
// cached, the key has the caller's permissions, and no entry outlives a change of the catalog.
type screenCache struct {
	replies ReplyCache // nil = screens are not cached
	key     []byte
}

var headerAcceptEncoding, headerIfNoneMatch = []byte(fasthttp.HeaderAcceptEncoding), []byte(fasthttp.HeaderIfNoneMatch)

// covers reports whether the response to a request may be in the cache.
func (s *screenCache) covers(r *request) bool {
	return s.replies != nil && r.route.op == protocol.OpScreen && r.route.path != historyRoute && len(r.body()) <= maxLoopBody
}

// screenHit is the result of a lookup, which is valid until the next lookup.
type screenHit struct {
	entry   []byte
	applied uint64
	found   bool
}

// find looks for the response to an authorized request.
func (s *screenCache) find(kind byte, r *request) (hit screenHit) {
	h := &r.http.Request.Header
	s.key = r.backend.appendPermissions(s.key[:0])
	s.key = appendCounted(s.key, h.RequestURI(), h.PeekCanonical(headerAcceptEncoding), h.PeekCanonical(headerIfNoneMatch), r.body())
	s.key = appendCounted(s.key, h.PeekAll(fasthttp.HeaderAccept)...)
	hit.entry, hit.applied, hit.found = s.replies.FindScreen(kind, s.key)
	return hit
}

// respond writes the response, which shows an applied index.
func (c *cachedScreen) respond(r *request, w *responseWriter, applied uint64) {
	w.varyByAccept()
	w.writeHeaders(&response{status: c.status, etag: c.etag, applied: protocol.Some(applied)}, formJSON)
	w.writeEncoding(c.encoding)
	w.markDelayed(c.delay)
	w.out = append(w.out[:0], c.body...)
	if user := r.backend.endUser; user != nil {
		user.CountRows(c.rows)
	}
}

// keep caches a written response that the cache lacked.
func (s *screenCache) keep(kind byte, res *response, w *responseWriter) {
	if strings.HasPrefix(w.delay, protocol.NoticeNodeBehind) {
		return // the node has recovered since the request began
	}
	c := cachedScreen{status: res.status, rows: len(res.screen.Rows), encoding: w.encoding, etag: res.etag,
		delay: w.delay, body: w.out}
	s.replies.PutScreen(kind, res.screen, c.appendTo(nil))
}

// appendCounted appends texts so that no other list has the same bytes.
func appendCounted[T string | []byte](dst []byte, texts ...T) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(texts)))
	for _, text := range texts {
		dst = append(binary.AppendUvarint(dst, uint64(len(text))), text...)
	}
	return dst
}

// cachedScreen is a finished response: an entry of the cache, or what a node passes to a gateway.
type cachedScreen struct {
	status, rows int
	encoding     encoding
	etag, delay  string
	body         []byte
}

func (c *cachedScreen) appendTo(entry []byte) []byte {
	for _, n := range [...]int{c.status, c.rows, int(c.encoding), len(c.etag), len(c.delay)} {
		entry = binary.LittleEndian.AppendUint32(entry, uint32(n))
	}
	return append(append(append(entry, c.etag...), c.delay...), c.body...)
}

// decodeCachedScreen reverses appendTo. ok is false if the entry is malformed.
func decodeCachedScreen(entry []byte) (c cachedScreen, ok bool) {
	const numberBytes, numbers = 4, 5
	if len(entry) < numbers*numberBytes {
		return c, false
	}
	next := func() int {
		n := binary.LittleEndian.Uint32(entry)
		entry = entry[numberBytes:]
		return int(n)
	}
	c = cachedScreen{status: next(), rows: next(), encoding: encoding(next())}
	etag, delay := next(), next()
	if etag+delay > len(entry) {
		return c, false
	}
	c.etag, c.delay, c.body = string(entry[:etag]), string(entry[etag:etag+delay]), entry[etag+delay:]
	return c, true
}
