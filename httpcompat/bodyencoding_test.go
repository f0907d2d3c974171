package httpcompat

import (
	"slices"
	"strings"
	"testing"
)

// Where goodBodies has no body for a route, the two requests must fail with the same message.
func TestABodyMayBeginWithTheByteOrderMarkOfUTF8(t *testing.T) {
	for _, name := range []string{"on the loop", "read by a node"} {
		t.Run(name, func(t *testing.T) {
			plain := startOn(t, ways[name], newModelBackend().load(t), quiet())
			marked := startOn(t, ways[name], newModelBackend().load(t), quiet())
			for _, r := range routesWithBodies(t) {
				// The padding makes fasthttp read the request.
				for _, body := range []string{goodBodies[r.operation], goodBodies[r.operation] + strings.Repeat(" ", 70<<10)} {
					want := send(t, r.method, plain+r.target, body)
					got := send(t, r.method, marked+r.target, "\ufeff"+body)
					if got.status != want.status || got.body != want.body {
						t.Errorf("%s, %d bytes: HTTP %d %.200s, want %d %.200s", r.path, len(body), got.status, got.body, want.status, want.body)
					}
				}
			}
		})
	}
}

func TestABodyInUTF16IsRejectedWithTheCause(t *testing.T) {
	_, url := start(t, newModelBackend().load(t), quiet())
	for _, body := range []string{"\xff\xfe{\x00}\x00", "{\x00}\x00", "\xfe\xff\x00{\x00}", "\x00{\x00}"} {
		for _, r := range routesWithBodies(t) {
			if got := send(t, r.method, url+r.target, body); !strings.Contains(got.body, "is in UTF-16; send it in UTF-8") {
				t.Errorf("%s with %q: %s", r.path, body, got.body)
			}
		}
	}
}

// routeWithBody is a route, and a target at which it reads its body.
type routeWithBody struct {
	route
	target string
}

func routesWithBodies(t *testing.T) (list []routeWithBody) {
	for _, r := range routes {
		if descriptionOf(t, r.path).bodySchema(&r) == "" {
			continue
		}
		target := r.path
		if slices.Contains(r.parameters, "tableId") {
			target += "?tableId=1"
		}
		list = append(list, routeWithBody{r, target})
	}
	return list
}
