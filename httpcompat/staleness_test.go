package httpcompat

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/query/watch"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// cutOffBackend is a node that is behind, and the source of its watches.
type cutOffBackend struct {
	*modelBackend
	modelSource
}

func (cutOffBackend) Staleness(time.Time) protocol.Staleness {
	return protocol.Staleness{Code: protocol.NoticeNodeBehind, Since: 7, Message: `no "master"`}
}

func (c cutOffBackend) Watches() *watch.Hub {
	return watch.NewHub(c, watch.Options{MaxWatchers: 8, MaxBytes: 1 << 20, Heartbeat: time.Hour})
}

func (c cutOffBackend) Follow(f *watch.Feed) {
	f.SetStaleness(new(watch.Round), c.Staleness(time.Now()))
	c.modelSource.Follow(f)
}

func TestANodeThatIsBehindSaysSo(t *testing.T) {
	b := newModelBackend().load(t)
	_, current := start(t, b, quiet())
	_, behind := start(t, cutOffBackend{b, modelSource{b: b}}, quiet())
	const field = `,"stale":{"code":"node_behind","since":7,"message":"no \"master\""}}` + "\n\n"
	for _, c := range []struct {
		method, target, body string
		status               int
		header, part         string
	}{
		{"GET", current + "/readyz?current", "", 200, "", "ok"},
		{"GET", behind + "/readyz", "", 200, "7", "ok"},
		{"GET", behind + "/readyz?verbose", "", 200, "7", "[!]current warns"},
		{"GET", behind + "/readyz?current", "", 503, "7", "[-]current failed"},
		{"POST", behind + "/api/v2/screen", "{}", 200, "7", `"total"`},
		{"POST", behind + "/api/v2/watch", watchAll, 200, "7", field},
	} {
		request, err := http.NewRequestWithContext(t.Context(), c.method, c.target, strings.NewReader(c.body))
		if err != nil {
			t.Fatal(err)
		}
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(response.Body)
		response.Body.Close()
		if err != nil || response.StatusCode != c.status || response.Header.Get("X-Kamaitachi-Stale") != c.header || !strings.Contains(string(text), c.part) {
			t.Errorf("%s: %d, %v, %s, %v", c.target, response.StatusCode, response.Header, text, err)
		}
	}
}
