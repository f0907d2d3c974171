package httpcompat

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"github.com/valyala/fasthttp"
)

// What a loop writes as the head of an ordinary answer is what fasthttp writes.
func TestOrdinaryHeadsAreThoseOfFasthttp(t *testing.T) {
	var date dateLine
	for _, head := range []answerHead{{}, {varies: true}, {indexed: true, applied: 1 << 60}, {varies: true, indexed: true, applied: 7}} {
		for size, encoding := range map[int]encoding{0: neverCompressed, 9: neverCompressed, 900: compressed, 5_913: compressible} {
			c := &fasthttp.RequestCtx{}
			x := &responseWriter{http: c, id: []byte("id-1"), head: head, encoding: encoding, out: make([]byte, size)}
			got := append(x.ordinaryHead(nil, date.of(time.Now())), "\r\n"...)
			x.head = head
			x.header()
			c.Response.Header.SetContentLength(size)
			want := c.Response.Header.Header()
			if !bytes.Equal(withoutDate(t, got), withoutDate(t, want)) {
				t.Errorf("wrote %q, fasthttp %q", got, want)
			}
		}
	}
}

// withoutDate removes the seconds and what comes before them, which may differ between two looks at
// the clock.
func withoutDate(t *testing.T, head []byte) []byte {
	t.Helper()
	before, date, found := bytes.Cut(head, []byte("Date: "))
	if !found || !bytes.HasPrefix(date[len("Tue, 24 Nov 2026 00:00:00"):], []byte(" GMT\r\n")) {
		t.Fatalf("no date in %q", head)
	}
	return slices.Concat(before, date[len("Tue, 24 Nov 2026 00:00:00"):])
}
