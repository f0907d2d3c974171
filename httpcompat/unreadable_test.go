package httpcompat

import (
	"fmt"
	"net"
	"strings"
	"testing"
	"time"
)

// stall is how long a server waits for what does not come.
const stall = 500 * time.Millisecond

// unreadableCase is a request of which fasthttp finds before the handler runs that it cannot be
// read.
type unreadableCase struct {
	name   string
	head   string // what follows the request line
	body   string
	status int
	says   string
}

var (
	chunkedHead     = " HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n"
	chunk           = "10000\r\n" + strings.Repeat(" ", 1<<16) + "\r\n"
	unreadableCases = []unreadableCase{
		{"many chunks", chunkedHead, strings.Repeat(chunk, 16) + "1\r\n \r\n", 413, "1048576 bytes"},
		{"one chunk", chunkedHead, "100001\r\n" + strings.Repeat(" ", 1<<20+1) + "\r\n", 413, "1048576 bytes"},
		{"only the length of a chunk", chunkedHead, "100001\r\n", 413, "1048576 bytes"},
		{"a length", " HTTP/1.1\r\nHost: x\r\nContent-Length: 1048577\r\n\r\n", "", 413, "1048576 bytes"},
		{"a body that was asked for", " HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\nContent-Length: 1048577\r\n\r\n", "", 413, "1048576 bytes"},
		{"a stalled body", " HTTP/1.1\r\nHost: x\r\nContent-Length: 50\r\n\r\n", `{"ids":"10`, 408, "within 500ms"},
		{"no body", " HTTP/1.1\r\nHost: x\r\nContent-Length: 50\r\n\r\n", "", 408, "within 500ms"},
		{"a stalled chunk", chunkedHead, "100\r\n ", 408, "within 500ms"},
		{"chunks without end", chunkedHead, "1\r\n \r\n", 408, "within 500ms"},
		{"a stalled head", " HTTP/1.1\r\nHost: x\r\nConte", "", 408, "within 500ms"},
		{"a broken chunk", chunkedHead, "nonsense\r\n", 400, "malformed HTTP request"},
		{"a broken head", " HTTP/1.1\r\nHost: x\r\nnonsense\r\n\r\n", "", 400, "malformed HTTP request"},
		{"no host", " HTTP/1.1\r\nA: b\r\n\r\n", "", 400, "malformed HTTP request"},
		{"a long head", " HTTP/1.1\r\nHost: x\r\nX: " + strings.Repeat("x", 9000), "", 431, "8192 bytes"},
	}
)

// An unreadable request gets its status and cause, as the first request of a connection or as a
// later one. It never gets the envelope of the request before it.
func TestUnreadableRequestsGetTheirCause(t *testing.T) {
	patient, strict := startStrict(t, Options{}), startStrict(t, Options{ReadTimeout: stall})
	for _, u := range unreadableCases {
		host := patient
		if u.status == 408 {
			host = strict
		}
		for _, later := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, later %t", u.name, later), func(t *testing.T) {
				t.Parallel()
				c := raw(t, host)
				if later {
					c.send(postOf(pathSnapshot, goodBody))
					c.read("POST").want(t, 200, "349083652")
				}
				go c.send("POST /data/v1/save" + u.head + u.body)
				r := c.read("POST")
				if r.status == 100 { // It precedes the final response.
					r = c.read("POST")
				}
				r.want(t, u.status, fmt.Sprintf(`{"code":%d,"message":"`, u.status), u.says)
				c.closed()
			})
		}
	}
}

// fasthttp keeps the head of a request whose Content-Length is too large, and no other.
func TestOnlyALongBodyOfAKnownLengthGetsTheEnvelopeOfItsPath(t *testing.T) {
	host := startStrict(t, Options{})
	for path, want := range map[string]string{
		pathSnapshot:     `{"status_code":413,`,
		pathSelectPeriod: `{"status_code":-1,`,
		"/api/v2/rows":   `"status":413,`,
		"/nowhere":       `{"code":413,`,
	} {
		c := raw(t, host)
		c.send(postOf(pathSnapshot, goodBody) + "POST " + path + " HTTP/1.1\r\nHost: x\r\nContent-Length: 1048577\r\n\r\n")
		c.read("POST").want(t, 200, "349083652")
		c.read("POST").want(t, 413, want, "1048576 bytes")
		c.closed()

		c = raw(t, host)
		c.send("POST " + path + chunkedHead + "100001\r\n")
		c.read("POST").want(t, 413, `{"code":413,`, "1048576 bytes")
		c.closed()
	}
}

func TestAnIncompleteRequestLineTimesOut(t *testing.T) {
	host := startStrict(t, Options{ReadTimeout: stall})
	var waiting []*bareClient
	for _, half := range []string{"P", "POST ", "POST " + pathSnapshot, "\r\n\r\nPOST " + pathSnapshot} {
		apart, piped := raw(t, host), raw(t, host)
		apart.send(postOf(pathSnapshot, goodBody))
		apart.read("POST").want(t, 200, "349083652")
		apart.send(half)
		piped.send(postOf(pathSnapshot, goodBody) + half)
		piped.read("POST").want(t, 200, "349083652")
		waiting = append(waiting, apart, piped)
	}
	for _, c := range waiting {
		c.read("POST").want(t, 408, `{"code":408,`)
		c.closed()
	}
}

// BenchmarkConnection is a small request on a connection that stays open, all of it.
func BenchmarkConnection(b *testing.B) {
	_, url := start(b, newModelBackend(), Options{Rates: Rates{Default: Rate{PerSecond: NoLimit}}})
	c, err := net.Dial("tcp", strings.TrimPrefix(url, "http://"))
	if err != nil {
		b.Fatal(err)
	}
	defer c.Close()
	request, answer := []byte("GET /livez HTTP/1.1\r\nHost: x\r\n\r\n"), make([]byte, 4096)
	b.ReportAllocs()
	for b.Loop() {
		if _, err := c.Write(request); err != nil {
			b.Fatal(err)
		}
		if _, err := c.Read(answer); err != nil {
			b.Fatal(err)
		}
	}
}
