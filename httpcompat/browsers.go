package httpcompat

import (
	"bytes"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/valyala/fasthttp"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Browsers says what pages in browsers may do. A page of another site can send requests from the
// machine of whoever looks at it: it must not write, and must not read either, also not under a
// name of its own that it lets stand for this address.
type Browsers struct {
	// Hosts are names by which the endpoints may be addressed, besides localhost and IP addresses;
	// the port does not count.
	Hosts []string
	// Origins are the sites whose pages may ask everything and read the answers:
	// "https://console.example". Default: none.
	Origins []string
}

// anotherSite returns the code and text with which a request is refused that a page of another site
// may have made; 0 = it is not.
func (e *exchange) anotherSite() (code int, why string) {
	b := e.h.options.Browsers
	if b == nil || e.endpoint.probe {
		return 0, ""
	}
	h := &e.http.Request.Header
	if host := h.Host(); !b.knows(host) {
		return fasthttp.StatusMisdirectedRequest, fmt.Sprintf("host %.80q is not a known name of this server; to allow it, add it to "+
			"allowed_hosts in [http]", host)
	}
	origin := h.PeekCanonical(headerOrigin)
	switch {
	case len(origin) == 0:
	case slices.Contains(b.Origins, string(origin)):
		e.allowOrigin(origin)
	case e.endpoint.changes() && !sameSite(origin, h.Host()):
		return fasthttp.StatusForbidden, fmt.Sprintf("origin %.80q is not allowed to write; to allow it, add it to "+
			"allowed_origins in [http]", origin)
	}
	return 0, ""
}

// changes reports whether the endpoint may change anything.
func (r *route) changes() bool {
	reads := r.query != nil || r.mode.V2 && (r.showsData() || r.op == protocol.OpWatch)
	return r.method != fasthttp.MethodGet && !reads
}

// knows reports whether a host is one by which the server is known. A request without one comes
// from no browser.
func (b *Browsers) knows(host []byte) bool {
	name := withoutPort(host)
	if len(name) == 0 || string(name) == "localhost" || isIPv4(name) {
		return true
	}
	if _, err := netip.ParseAddr(string(name)); err == nil && host[0] == '[' {
		return true
	}
	text := strings.TrimSuffix(string(name), ".")
	return strings.EqualFold(text, "localhost") || slices.ContainsFunc(b.Hosts, func(h string) bool { return strings.EqualFold(h, text) })
}

// isIPv4 reports whether a name is an IPv4 address. Browsers write every such address so, and most
// requests have one: it costs no memory to see.
func isIPv4(name []byte) bool {
	parts, number, digits := 1, 0, 0
	for _, b := range name {
		switch {
		case b == '.' && digits > 0:
			parts, number, digits = parts+1, 0, 0
		case b >= '0' && b <= '9' && digits < 3:
			number, digits = number*10+int(b-'0'), digits+1
		default:
			return false
		}
		if number > 255 {
			return false
		}
	}
	return parts == 4 && digits > 0
}

// Knows reports whether a host, with or without a port, is one by which the server is known. A nil
// Browsers knows every host.
func (b *Browsers) Knows(host string) bool { return b == nil || b.knows([]byte(host)) }

// withoutPort returns the name or address of a host, without brackets.
func withoutPort(host []byte) []byte {
	if len(host) > 0 && host[0] == '[' {
		inside, _, _ := bytes.Cut(host[1:], []byte{']'})
		return inside
	}
	name, _, _ := bytes.Cut(host, []byte{':'})
	return name
}

// sameSite reports whether an origin is this server, as its client addresses it.
func sameSite(origin, host []byte) bool {
	_, from, found := bytes.Cut(origin, []byte("://"))
	return found && len(host) > 0 && bytes.EqualFold(from, host)
}

// The request headers that the server reads, and the response headers that it sets, beyond those
// that browsers always permit. Tracing libraries send tracestate together with traceparent.
const (
	allowedHeaders = "Accept, Authorization, Content-Type, If-None-Match, Last-Event-ID, X-Request-Id, X-Kamaitachi-Log, traceparent, tracestate"
	exposedHeaders = "X-Request-Id, X-Kamaitachi-Applied, Kamaitachi-Ignored, Kamaitachi-Did-You-Mean, Kamaitachi-Truncated, " +
		"Kamaitachi-Notices, Kamaitachi-Next, ETag, Retry-After, Content-Disposition, WWW-Authenticate, Allow"
)

// allowOrigin lets pages of an origin read the answer.
func (e *exchange) allowOrigin(origin []byte) {
	h := e.header()
	h.SetBytesV(fasthttp.HeaderAccessControlAllowOrigin, origin)
	h.Set(fasthttp.HeaderVary, fasthttp.HeaderOrigin)
	h.Set(fasthttp.HeaderAccessControlExposeHeaders, exposedHeaders)
}

// preflight answers a browser that asks whether a page of an allowed origin may send a request, and
// reports whether it did.
func (e *exchange) preflight(s *site) bool {
	b, h := e.h.options.Browsers, &e.http.Request.Header
	if b == nil || !h.IsOptions() || len(h.Peek(fasthttp.HeaderAccessControlRequestMethod)) == 0 {
		return false
	}
	origin := h.PeekCanonical(headerOrigin)
	if !slices.Contains(b.Origins, string(origin)) || !b.knows(h.Host()) {
		return false // 405, which no browser takes for a yes
	}
	e.allowOrigin(origin)
	answer := e.header()
	answer.Set(fasthttp.HeaderAccessControlAllowMethods, s.allow)
	answer.Set(fasthttp.HeaderAccessControlAllowHeaders, allowedHeaders)
	answer.Set(fasthttp.HeaderAccessControlMaxAge, "600")
	e.code = fasthttp.StatusNoContent
	e.http.SetStatusCode(e.code)
	return true
}
