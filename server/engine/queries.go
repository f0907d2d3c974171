package engine

import (
	"cmp"

	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/internal/sys/maxprocs"
	"github.com/kamaitachi/kamaitachi/internal/sys/priority"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func (e *Engine) newScheduler(o *Options) *running.Scheduler {
	limits := running.Options{
		Processors:  maxprocs.Processors,
		MaxLong:     cmp.Or(o.MaxLongQueries, running.DefaultMaxLong),
		NeverReject: o.MaxLongQueries == 0,
		WorkerTime:  priority.ThreadTime,
	}
	if own := o.QueryBytes; own > 0 {
		limits.Room = func() int64 { return own + e.unusedBytes() }
		limits.MaxLong = min(limits.MaxLong, running.LongQueriesWithin(own))
	}
	return running.NewScheduler(limits)
}

// unusedBytes returns the part of Options.HeapBytes that data and caches leave free.
func (e *Engine) unusedBytes() int64 {
	rt := e.root.Load()
	return max(e.heapBytes-int64(rt.ColumnBytes()+rt.HistoryBytes()+rt.ViewBytes()+e.screens.CachedBytes()), 0)
}

// longQueries executes QUERIES and CANCEL.
func (e *Engine) longQueries(request protocol.Message) []protocol.LongQuery {
	if c, ok := request.(*protocol.Cancel); ok {
		return e.queries.Cancel(c.ID)
	}
	return e.queries.List()
}
