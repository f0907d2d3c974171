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

// check rejects a request that a page of another site may have made.
func (b *Browsers) check(h *fasthttp.RequestHeader, to *route) error {
	if b == nil || to.probe {
		return nil
	}
	if host := h.Host(); !b.knows(host) {
		return statusError{fasthttp.StatusMisdirectedRequest, fmt.Sprintf("host %.80q is not a known name of this server; to allow it, add it to "+
			"allowed_hosts in [http]", host)}
	}
	if !to.changes() {
		return nil
	}
	if origin := h.PeekCanonical(headerOrigin); len(origin) > 0 && !b.allows(origin) && !sameSite(origin, h.Host()) {
		return statusError{fasthttp.StatusForbidden, fmt.Sprintf("origin %.80q is not allowed to write; to allow it, add it to "+
			"allowed_origins in [http]", origin)}
	}
	return nil
}

// changes reports whether the endpoint may change anything.
func (r *route) changes() bool {
	reads := r.showsData() || r.op == protocol.OpWatch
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
	allowedHeaders = "Accept, Authorization, Content-Type, If-None-Match, Last-Event-ID, X-Request-Id, X-Kamaitachi-Log, " +
		"X-Kamaitachi-Min-Applied, traceparent, tracestate"
	exposedHeaders = "X-Request-Id, X-Kamaitachi-Applied, X-Kamaitachi-Min-Applied, Kamaitachi-Ignored, Kamaitachi-Did-You-Mean, " +
		"Kamaitachi-Notices, Kamaitachi-Notice-Details, Kamaitachi-Next, Kamaitachi-Renamed, X-Kamaitachi-Stale, Kamaitachi-Delayed, " +
		"ETag, Retry-After, Content-Disposition, WWW-Authenticate, Allow"
)

// allows reports whether the pages of an origin may read responses.
func (b *Browsers) allows(origin []byte) bool {
	return b != nil && len(origin) > 0 && slices.Contains(b.Origins, string(origin))
}

// allowedOrigin returns the origin of a request if its pages may read responses, and otherwise nil.
func (b *Browsers) allowedOrigin(h *fasthttp.RequestHeader) []byte {
	if b == nil || len(b.Origins) == 0 {
		return nil
	}
	if origin := h.PeekCanonical(headerOrigin); b.allows(origin) {
		return origin
	}
	return nil
}

// allowOrigin lets the pages of an origin read a response.
func allowOrigin(h *fasthttp.ResponseHeader, origin []byte) {
	h.SetBytesV(fasthttp.HeaderAccessControlAllowOrigin, origin)
	h.Set(fasthttp.HeaderVary, fasthttp.HeaderOrigin)
	h.Set(fasthttp.HeaderAccessControlExposeHeaders, exposedHeaders)
}

// isPreflight reports whether a browser asks if a page of an allowed origin may send a request.
// Other origins get 404 or 405, which no browser takes for a permission.
func (b *Browsers) isPreflight(h *fasthttp.RequestHeader) bool {
	return h.IsOptions() && len(h.Peek(fasthttp.HeaderAccessControlRequestMethod)) > 0 && b.allowedOrigin(h) != nil
}

// allowRequest sets the headers of the response to a preflight. s is nil for an unknown path. A
// wrong path, method or host is permitted too, so that the page gets the error of the request.
func allowRequest(h *fasthttp.ResponseHeader, preflight *fasthttp.RequestHeader, s *site) {
	method := preflight.Peek(fasthttp.HeaderAccessControlRequestMethod)
	if s != nil && s.by(method) != nil {
		h.Set(fasthttp.HeaderAccessControlAllowMethods, s.allow)
	} else {
		h.SetBytesV(fasthttp.HeaderAccessControlAllowMethods, method)
	}
	h.Set(fasthttp.HeaderAccessControlAllowHeaders, allowedHeaders)
	h.Set(fasthttp.HeaderAccessControlMaxAge, "600")
}
