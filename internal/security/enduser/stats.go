package enduser

import (
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// limitKind is a limit that rejects requests.
type limitKind int

const (
	requestLimit limitKind = iota
	rowLimit
	watchLimit
	queueLimit
	waitLimit
	limitKinds
)

// limitNames has the label of each limit in metrics, and its unit in messages.
var limitNames = [limitKinds]struct{ label, unit string }{
	requestLimit: {"requests", "requests per second"},
	rowLimit:     {"rows", "rows per minute"},
	watchLimit:   {"watches", "watches"},
	queueLimit:   {"queue", "waiting requests"},
	waitLimit:    {"wait", "milliseconds of waiting for earlier requests"},
}

// reject counts a rejection, and returns its error.
func (a *accounts) reject(kind limitKind, limit int, retryAfter time.Duration) error {
	a.rejected[kind].Add(1)
	return &LimitError{limit, limitNames[kind].unit, retryAfter}
}

// Stats returns the metrics of all end users, with a prefix before each name. It is no method,
// since package embedding publishes those of Authority.
func Stats(of *Authority, prefix string) protocol.StatList {
	a := of.accounts
	stats := protocol.StatList{
		{Name: prefix + "end_user_requests_running", Number: float64(a.running.Load())},
		{Name: prefix + "end_user_requests_waiting", Number: float64(a.waiting.Load())},
		{Name: prefix + "end_user_wait_seconds", Number: time.Duration(a.waited.Load()).Seconds()},
	}
	for kind, names := range limitNames {
		stats = append(stats, protocol.Stat{Name: prefix + "end_user_rejections_" + names.label, Number: float64(a.rejected[kind].Load())})
	}
	return stats
}
