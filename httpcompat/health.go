package httpcompat

import (
	"errors"
	"fmt"
	"slices"

	"github.com/valyala/fasthttp"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
)

const textType = "text/plain; charset=utf-8"

// serveHealth is GET /health.
func serveHealth(r *request) (response, error) {
	h := r.backend.Health()
	text := []byte(`{"status":"ok"`)
	if h.Gateway {
		text = render.AppendTexts(append(text, `,"nodes":`...), h.Nodes)
		text = render.AppendInteger(text, `,"count":`, int64(len(h.Nodes)))
	}
	return response{text: append(text, '}')}, nil
}

// serveLivez is GET /livez: the process is up.
func serveLivez(*request) (response, error) { return typed(textType, []byte("ok\n")), nil }

// errDraining is the reason why a server that shuts down is not ready.
var errDraining = errors.New("the server is shutting down")

// serveReadyz is GET /readyz: 200, or 503 with the checks that fail. With ?verbose it lists every
// check, in the format of Kubernetes and etcd. Being behind fails only with ?current.
func serveReadyz(r *request) (response, error) {
	checks := r.backend.Ready(r.env.base)
	if r.env.draining.Load() {
		checks = append(slices.Clip(checks), Check{Name: "server", Err: errDraining})
	}
	switch s, required := r.backend.Staleness(r.start), r.args().Has("current"); {
	case s.IsStale():
		checks = append(slices.Clip(checks), Check{Name: "current", Err: errors.New(s.Message), Minor: !required})
	case required:
		checks = append(slices.Clip(checks), Check{Name: "current"})
	}
	res, verbose, verdict := typed(textType, nil), r.args().Has("verbose"), "ok\n"
	if verbose {
		verdict = "ready\n"
	}
	for _, c := range checks {
		switch {
		case c.Err != nil && !c.Minor:
			res.status, verdict = fasthttp.StatusServiceUnavailable, "not ready\n"
			res.text = fmt.Appendf(res.text, "[-]%s failed: %v\n", c.Name, c.Err)
		case verbose && c.Err != nil:
			res.text = fmt.Appendf(res.text, "[!]%s warns: %v\n", c.Name, c.Err)
		case verbose:
			res.text = fmt.Appendf(res.text, "[+]%s ok\n", c.Name)
		}
	}
	res.text = append(res.text, verdict...)
	return res, nil
}
