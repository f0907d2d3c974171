package wire

import (
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// stat returns a figure with a number.
func stat[T int | int64 | uint64](name string, number T) protocol.Stat {
	return protocol.Stat{Name: name, Number: float64(number)}
}

// AppendStats appends the figures of the listener.
func (l *Listener) AppendStats(s protocol.StatList, t *Totals) protocol.StatList {
	e := l.Stats()
	s = append(s,
		stat("connections", e.Conns),
		stat("max_connections", l.limits.MaxConns),
		stat("refused_connections", e.Refused),
		stat("slow_connections", e.Slow),
		stat("late_connections", e.Late),
		stat("in_flight", e.InFlight),
		stat("in_flight_bytes", e.InFlightBytes),
		stat("queued_bytes", e.Queued),
		stat("bytes_in", t.bytesIn),
		stat("bytes_out", t.bytesOut),
		stat("panics", e.Panics),
		stat("worker_requests", e.Admitted),
	)
	for op := range t.Requests {
		if l.service.Speaks(protocol.Op(op)) || protocol.Op(op) == protocol.OpHello {
			s = append(s, stat("requests_"+strings.ToLower(protocol.Op(op).String()), t.Requests[op]))
		}
	}
	s = append(s, stat("errors", sum(t.errors[:])))
	for code := protocol.CodeBadRequest; int(code) < codes; code++ {
		s = append(s, stat("errors_"+strings.ReplaceAll(code.String(), " ", "_"), t.errors[code]))
	}
	return s
}

// AppendStats appends how many queries are prepared.
func (h *Handles) AppendStats(s protocol.StatList) protocol.StatList {
	return append(s, stat("prepared_queries", h.count.Load()), stat("prepared_bytes", h.bytes.Load()))
}
