package httpcompat

import (
	"errors"
	"fmt"
	"slices"

	"github.com/valyala/fasthttp"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
)

const textType = "text/plain; charset=utf-8"

// Failure returns why a process with these checks cannot serve queries, or nil if it can.
func Failure(checks []Check) error {
	for _, c := range checks {
		if c.Err != nil && !c.Minor {
			return c.Err
		}
	}
	return nil
}

// readiness returns the checks that decide whether the process serves queries.
func (r *request) readiness() []Check {
	checks := r.backend.Ready(r.env.base)
	if r.env.draining.Load() {
		return append(slices.Clip(checks), Check{Name: "server", Err: errDraining})
	}
	return checks
}

// serveHealth is GET /health, which fails with 503 whenever /readyz does.
func serveHealth(r *request) (response, error) {
	res := response{text: []byte(`{"status":"ok"`)}
	if cause := Failure(r.readiness()); cause != nil {
		res.status = fasthttp.StatusServiceUnavailable
		res.text = render.AppendText([]byte(`{"status":"unavailable","reason":`), cause.Error())
	}
	if h := r.backend.Health(); h.Gateway {
		res.text = render.AppendTexts(append(res.text, `,"nodes":`...), h.Nodes)
		res.text = render.AppendInteger(res.text, `,"count":`, int64(len(h.Nodes)))
	}
	res.text = append(res.text, '}')
	return res, nil
}

// serveLivez is GET /livez: the process is up.
func serveLivez(*request) (response, error) { return typed(textType, []byte("ok\n")), nil }

// errDraining is the reason why a server that shuts down is not ready.
var errDraining = errors.New("the server is shutting down")

// serveReadyz is GET /readyz: 200, or 503 with the checks that fail. With ?verbose it lists every
// check, in the format of Kubernetes and etcd. Being behind fails only with ?current.
func serveReadyz(r *request) (response, error) {
	checks := r.readiness()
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
