// Package dates turns the times of an HTTP request or a command into the dates that its table
// stores (docs/internals/spec/semantics.md, rule 38). Only the text of a time shows whether it is a
// day or an instant, so a node cannot do this later.
package dates

import (
	"cmp"
	"context"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Backend shows which dates are stored. Remove gets only dry runs.
type Backend interface {
	Query(ctx context.Context, q protocol.Query, r *protocol.Result) error
	Remove(ctx context.Context, w *protocol.Remove) (protocol.Removed, error)
}

// Table converts the times of one request.
type Table struct {
	Info    *protocol.Table
	Market  times.Market
	Backend Backend
	// Midnights says that a local midnight may stand for its calendar day in any table, as it does
	// in /api/v2.
	Midnights bool
}

// TableName returns the name or number of the table that a request reads or writes. A request with
// a saved screen may omit it.
func TableName(tables []*protocol.Table, request protocol.Message) string {
	name := protocol.TableNamed(request)
	if q, ok := request.(protocol.Screening); ok && name == "" && q.Question().Saved != "" {
		if owner, _, _ := protocol.FindSaved(tables, q.Question().Saved); owner != nil { // the query reports an unknown screen
			return owner.Name
		}
	}
	return cmp.Or(name, "1")
}

const day = protocol.SecondsPerDay

// between returns the valid times from one second to another.
func between(from, to int64) protocol.Range {
	valid := func(at int64) protocol.Instant { return protocol.At(min(max(at, protocol.MinTime), protocol.MaxTime)) }
	return protocol.Range{From: valid(from), To: valid(to)}
}
