package httpcompat

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
	"github.com/kamaitachi/kamaitachi/internal/security/certs"
	"github.com/kamaitachi/kamaitachi/internal/security/enduser"
	"github.com/kamaitachi/kamaitachi/internal/telemetry/metric"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// processStats returns the figures of the backend, and those of the end users of this process.
func processStats(r *request) (Stats, error) {
	ctx, cancel := r.readContext()
	defer cancel()
	s, err := r.backend.Stats(ctx)
	if users := r.env.options.EndUsers; err == nil && users != nil {
		prefix := ""
		if r.backend.Health().Gateway {
			prefix = metric.OfGateway
		}
		s.Figures = slices.Concat(s.Figures, enduser.Stats(users, prefix))
	}
	return s, err
}

// serveMetrics is GET /metrics: requests, figures of the backend, and the process.
func serveMetrics(r *request) (response, error) {
	s, err := processStats(r)
	if err != nil {
		return response{}, err
	}
	timed := r.env.nowhere.Timed(s.Timed, "http", "none")
	for _, at := range r.env.operations {
		timed = at.timings.Timed(timed, "http", at.operation)
	}
	var loaded []metric.Certificate
	for _, e := range certs.Expiries(r.env.options.TLS) {
		loaded = append(loaded, metric.Certificate(e))
	}
	var text bytes.Buffer
	err = metric.Write(&text, s.Figures, s.Nodes != nil, timed, loaded...)
	return typed("text/plain; version=0.0.4; charset=utf-8", text.Bytes()), err
}

// serveStats is GET /stats.
func serveStats(r *request) (response, error) {
	s, err := processStats(r)
	if err != nil {
		return response{}, err
	}
	text := render.AppendStats([]byte{'{'}, s.Figures)
	if r.backend.Health().Gateway {
		if len(s.Figures) > 0 {
			text = append(text, ',')
		}
		text = append(text, `"nodes":{`...)
		for i, n := range s.Nodes {
			if i > 0 {
				text = append(text, ',')
			}
			text = append(render.AppendText(text, n.Node), ":{"...)
			text = append(render.AppendStats(text, n.Figures), '}')
		}
		text = append(text, '}')
	}
	return response{text: append(text, '}')}, nil
}

// serveCluster is GET /api/v2/cluster.
func serveCluster(r *request) (response, error) {
	ctx, cancel := r.readContext()
	defer cancel()
	s, err := r.backend.Cluster(ctx)
	if err != nil {
		return response{}, err
	}
	text := render.AppendStats([]byte(`{"total":{`), s.Figures)
	text = render.AppendArray(append(text, `},"nodes":`...), s.Nodes, func(dst []byte, n *NodeStats) []byte {
		dst = append(render.AppendField(dst, `{"node":`, n.Node), `,"figures":{`...)
		return append(render.AppendStats(dst, n.Figures), "}}"...)
	})
	return response{text: append(text, '}')}, nil
}

// serveRequests is GET /api/v2/requests.
func serveRequests(r *request) (response, error) {
	ctx, cancel := r.readContext()
	defer cancel()
	var list protocol.RequestList
	if err := r.backend.Requests(ctx, &list); err != nil {
		return response{}, err
	}
	return response{text: render.AppendRequests(nil, list.Requests)}, nil
}

// serveDataStats is GET /kamaitachi/api/data/v1/stats.
func serveDataStats(r *request) (response, error) {
	ctx, cancel := r.readContext()
	defer cancel()
	s, err := r.backend.Stats(ctx)
	if err != nil {
		return response{}, err
	}
	if r.backend.Health().Gateway {
		return response{text: appendCluster(nil, &s)}, nil
	}
	return response{text: appendRecords(nil, s.Figures)}, nil
}

// serveResetCache is POST /kamaitachi/api/data/v1/cache/reset.
func serveResetCache(r *request) (response, error) {
	ctx, cancel := r.writeContext()
	defer cancel()
	return response{}, r.backend.ResetCache(ctx)
}

// serveBreakers is GET /metrics/circuit_breaker.
func serveBreakers(r *request) (response, error) {
	return response{text: appendBreakers(nil, append(r.env.breakers.show(), r.backend.Breakers()...))}, nil
}

// serveMonitorStatus is GET /monitor/status.
func serveMonitorStatus(r *request) (response, error) {
	res, err := serveBreakers(r)
	return response{text: fmt.Appendf(nil, `{"circuit_breaker":%s}`, res.text)}, err
}
