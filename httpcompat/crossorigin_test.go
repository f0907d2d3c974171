package httpcompat

import (
	"bufio"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
)

func TestCORSPermitsOurHeaders(t *testing.T) {
	o := quiet()
	o.Browsers = &Browsers{Origins: []string{"https://app.example"}}
	_, url := start(t, newModelBackend().load(t), o)
	const origin = "Origin: https://app.example"
	lists := func(list, name string) bool {
		return slices.Contains(strings.Split(strings.ToLower(list), ", "), strings.ToLower(name))
	}
	allowed := ask(t, "OPTIONS", url+pathSnapshot, "", origin, "Access-Control-Request-Method: POST").header.Get("Access-Control-Allow-Headers")
	for _, name := range []string{"traceparent", "tracestate", "X-Kamaitachi-Log", "X-Request-Id", "Authorization"} {
		if !lists(allowed, name) {
			t.Errorf("%s is not among the allowed headers %q", name, allowed)
		}
	}
	exposed := ask(t, "GET", url+"/api/v2/tables", "", origin).header.Get("Access-Control-Expose-Headers")
	for _, name := range [][]byte{headerRequestID, headerApplied, headerIgnored, headerDidYouMean, headerNotices, headerDelayed, []byte("Retry-After")} {
		if !lists(exposed, string(name)) {
			t.Errorf("%s is not among the exposed headers %q", name, exposed)
		}
	}
}

func TestAllowedOriginsCanReadTheErrorsOfReadableRequests(t *testing.T) {
	const (
		allowed = "https://app.example"
		rest    = " HTTP/1.1\r\nHost: localhost\r\norigin: ORIGIN\r\n"
		post    = "POST /api/v2/rows" + rest
	)
	for _, c := range []struct {
		status  int
		request string
	}{
		{204, "OPTIONS /api/v2/nothing" + rest + "Access-Control-Request-Method: POST\r\n\r\n"},
		{400, post + "Content-Length: 1\r\n\r\n?"},
		{404, "GET /api/v2/nothing" + rest + "\r\n"},
		{404, "GET /nothing" + rest + "\r\n"},
		{405, "PUT /api/v2/rows" + rest + "\r\n"},
		{406, "GET /api/v2/tables" + rest + "Accept: image/png\r\n\r\n"},
		{413, post + "Content-Length: 2000000\r\n\r\n"},
		{417, post + "Expect: more\r\n\r\n"},
		{421, "GET /api/v2/tables" + strings.Replace(rest, "localhost", "other.example", 1) + "\r\n"},
		{503, "GET /readyz" + rest + "\r\n"},
	} {
		o := quiet()
		o.Browsers = &Browsers{Origins: []string{allowed}}
		s, _ := start(t, newModelBackend(), o)
		s.handler.draining.Store(true) // fails /readyz
		for origin, want := range map[string]string{allowed: allowed, "https://other.example": ""} {
			conn, err := net.Dial("tcp", s.Addr().String())
			if err != nil {
				t.Fatal(err)
			}
			fmt.Fprint(conn, strings.Replace(c.request, "ORIGIN", origin, 1))
			r, err := http.ReadResponse(bufio.NewReader(conn), nil)
			conn.Close()
			if err != nil || r.Header.Get("Access-Control-Allow-Origin") != want ||
				origin == allowed && (r.StatusCode != c.status || !strings.Contains(r.Header.Get("Vary"), "Origin")) {
				t.Errorf("%.120q from %s: %v (%v), want status %d", c.request, origin, r, err, c.status)
			}
		}
	}
}
