package httpcompat

import (
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestNotModifiedHasTheHeadersOfTheFullResponseAndNoBody(t *testing.T) {
	b, o := newModelBackend().load(t), quiet()
	manyReports(t, b, 100)
	o.Browsers = &Browsers{Origins: []string{"https://app.example"}}
	b.screens = []protocol.SavedScreen{{Name: "all"}}
	s, url := start(t, b, o)
	const path = v2Prefix + "screens/all"
	for _, query := range []string{"", "?limit=1", "?format=csv"} {
		for _, header := range []string{"Accept-Encoding: gzip", "Accept-Encoding: identity", "Origin: https://app.example"} {
			full := ask(t, "GET", url+path+query, "", header)
			again := ask(t, "GET", url+path+query, "", header, "If-None-Match: "+full.header.Get("Etag"))
			if full.status != 200 || again.status != 304 {
				t.Fatalf("%q: %d, then %d: %.200s", query, full.status, again.status, full.body)
			}
			for _, name := range []string{"Vary", "Etag", "Cache-Control", "Access-Control-Allow-Origin"} {
				if !slices.Equal(full.header[name], again.header[name]) {
					t.Errorf("%q, %s: %s is %q, but %q in a 304", query, header, name, full.header[name], again.header[name])
				}
			}
		}
	}
	c, err := net.Dial("tcp", s.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	fmt.Fprintf(c, "GET %s HTTP/1.1\r\nHost: localhost\r\nIf-None-Match: *\r\nConnection: close\r\n\r\n", path)
	if text, err := io.ReadAll(c); err != nil || !strings.HasSuffix(string(text), "\r\n\r\n") {
		t.Errorf("bytes after the head would begin the next response: %q (%v)", text, err)
	}
}
