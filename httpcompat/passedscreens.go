package httpcompat

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"strconv"

	"github.com/valyala/fasthttp"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
	"github.com/kamaitachi/kamaitachi/internal/net/admission"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/internal/security/enduser"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A gateway passes the body of a screen or of a history to a node, after a line that describes the
// request. The node runs the same endpoint as for a client of its own, under the grant of the end
// user, and returns the finished response. The gateway verifies the token and applies the user's
// rate limits, as for any request.
//
// A node declines whatever needs more than a body: a cursor, a warning about ignored fields, and
// the error of an invalid request. The gateway then runs the endpoint itself.

// screenMarker begins a passed screen. A node that does not know it declines the request, so it
// changes whenever a release changes the head, the response to a body, or cachedScreen.
var screenMarker = []byte("v2.8 ")

// passedHead is the line before the body of a passed screen.
type passedHead struct {
	Path string `json:"path"`
	Gzip bool   `json:"gzip"`
	// Grant is nil unless the request is an end user's.
	Grant *enduser.Grant `json:"grant"`
}

// appendTo appends the marker and the line.
func (p passedHead) appendTo(dst []byte) []byte {
	dst = render.AppendField(append(dst, screenMarker...), `{"path":`, p.Path)
	dst = strconv.AppendBool(append(dst, `,"gzip":`...), p.Gzip)
	if g := p.Grant; g != nil {
		dst = render.AppendInteger(dst, `,"grant":{"rows":`, int64(g.Rows))
		dst = render.AppendTexts(append(dst, `,"screens":`...), g.Screens)
		dst = append(render.AppendTexts(append(dst, `,"history":`...), g.Histories), '}')
	}
	return append(dst, "}\n"...)
}

// maxPassedRows is the longest page that a node computes for a gateway. A longer one would probably
// exceed maxPassedBytes, and then be computed twice.
const maxPassedRows = 200

// errDeclined says that a passed request is left to its gateway.
var errDeclined = errors.New("the gateway must serve the request itself")

// checkPassed returns errDeclined if a gateway has passed on a screen that it must serve itself.
func (r *request) checkPassed(q *protocol.Screen) error {
	isLong := protocol.PageRows(q.Limit, len(q.Subjects)) > maxPassedRows
	if r.forGateway && (isLong || r.hasCursor() || hasIgnored(&r.decoder)) {
		return errDeclined
	}
	return nil
}

// passedScreens serves passed screens on a node, one at a time.
type passedScreens struct {
	x exchange
	// http stands for the request of the gateway's client.
	http fasthttp.RequestCtx
	// loop is the place of a request on an event loop.
	loop place
	// heads caches decoded heads, since most customers of an application have the same grant.
	heads map[string]passedHead
	reply []byte
}

// maxPassedHeads bounds passedScreens.heads.
const maxPassedHeads = 64

func newPassedScreens(h *Handler) *passedScreens {
	p := &passedScreens{loop: h.loopPlace(), heads: map[string]passedHead{}}
	p.x.init(h)
	return p
}

// Screen implements server.JSONAnswers.
func (a *Answers) Screen(ctx context.Context, request []byte, worker *admission.Pool) (reply []byte, applied uint64, err error) {
	if a.screens == nil {
		a.screens = newPassedScreens(a.h)
	}
	p := a.screens
	defer func() {
		if cause := recover(); cause != nil { // The gateway meets it again, and tells its client.
			a.h.lines.Panic("gateway screen", cause)
			a.screens, reply, err = nil, nil, nil
		}
	}()
	if !p.begin(request) {
		return nil, 0, nil
	}
	defer p.end()
	at := p.loop
	if worker != nil {
		at, p.x.request.running = a.h.scheduler.placeOf(worker), running.From(ctx)
	}
	reply, applied, err = p.respond(at)
	switch known, _ := errors.AsType[*protocol.Error](err); {
	case errors.Is(err, errPostponed):
		return nil, 0, a.h.scheduler.warm.wouldBlock
	case errors.Is(err, errDeclined), known != nil && blamesRequest(known), len(reply) > maxPassedBytes:
		return nil, 0, nil
	}
	return reply, applied, err
}

// blamesRequest reports whether an error is about the content of a request. Any other request that
// has failed, for example for lack of time or because it was canceled, must not run again.
func blamesRequest(err *protocol.Error) bool {
	switch err.Code {
	case protocol.CodeBadRequest, protocol.CodeUnknownIndicator, protocol.CodeNotFound, protocol.CodeUnsupported:
		return true
	}
	return err.Detail == protocol.ForEndUser
}

// begin prepares the exchange for a passed request. It reports false if the node declines it.
func (p *passedScreens) begin(passed []byte) bool {
	rest, marked := bytes.CutPrefix(passed, screenMarker)
	line, body, _ := bytes.Cut(rest, []byte("\n"))
	head, known := p.heads[string(line)]
	if !marked || !known && json.Unmarshal(line, &head) != nil {
		return false
	}
	if !known {
		if len(p.heads) == maxPassedHeads {
			clear(p.heads)
		}
		p.heads[string(line)] = head
	}
	x, request := &p.x, &p.http.Request
	site := x.h.sites.fixed[head.Path]
	if site == nil || head.Grant != nil && head.Grant.Rows < 1 {
		return false
	}
	if x.endpoint = site.by([]byte(fasthttp.MethodPost)); x.endpoint == nil || !x.endpoint.passes {
		return false
	}
	request.SetRequestURI(head.Path)
	request.SetBodyRaw(body)
	if head.Gzip {
		request.Header.SetCanonical(headerAcceptEncoding, []byte("gzip"))
	}
	x.request.peer, x.request.route, x.request.forGateway = peer{http: &p.http}, x.endpoint.route, true
	x.request.decoder.SetMode(x.endpoint.mode)
	x.access.grant = head.Grant
	x.writer.begin(&p.http, nil)
	x.startClock()
	return true
}

// respond returns the response as an encoded cachedScreen.
func (p *passedScreens) respond(at place) (reply []byte, applied uint64, err error) {
	x, w := &p.x, &p.x.writer
	if w.stale != nil {
		// This node is behind its cluster, and the gateway may know a better node.
		return nil, 0, errDeclined
	}
	if x.findScreen() {
		return x.hit.entry, x.hit.applied, nil
	}
	x.moveTo(at)
	if err := x.request.running.Cause(x.respond()); err != nil {
		return nil, 0, err
	}
	if hasIgnored(&x.request.decoder) {
		return nil, 0, errDeclined
	}
	x.seal()
	c := cachedScreen{rows: x.request.rows, encoding: w.encoding, delay: w.delay, body: w.out}
	p.reply = c.appendTo(p.reply[:0])
	return p.reply, w.head.applied, nil
}

// end forgets the request, and keeps only buffers of a moderate size.
func (p *passedScreens) end() {
	if out := p.x.writer.out; cap(out) <= 2*maxPassedBytes {
		p.http.Response.SwapBody(out)
	}
	if cap(p.reply) > 2*maxPassedBytes {
		p.reply = nil
	}
	p.http.Request.Reset()
	p.http.Response.Header.Reset()
	p.x.clear()
}
