package httpcompat

import (
	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// queryEndpoint is an endpoint that is asked by a query in a body.
type queryEndpoint struct {
	op       protocol.Op
	name     string // in metrics and logs
	group    group
	envelope envelope
	show     func(*exchange) // appends the answer
}

// queryEndpoints has the endpoints of all operations whose query is in a body.
var queryEndpoints = []queryEndpoint{
	{protocol.OpSnapshot, "snapshot", groupSnapshot, dataA, (*exchange).showSnapshot},
	{protocol.OpPeriod, "period", groupPeriod, dataA, (*exchange).showPeriod},
	{protocol.OpRecent, "recent", groupRecent, dataA, (*exchange).showRecent},
	{protocol.OpSelectSnapshot, "select_snapshot", groupSelection, selectionA, (*exchange).showSnapshot},
	{protocol.OpSelectPeriod, "select_period", groupSelection, selectionA, (*exchange).showDays},
	{protocol.OpSearch, "search", groupRows, dataB, (*exchange).showRows},
}

func (e *exchange) showPeriod() { e.out = render.AppendSeries(e.out, &e.result, &e.labels, false) }
func (e *exchange) showRecent() { e.out = render.AppendSeries(e.out, &e.result, &e.labels, true) }
func (e *exchange) showRows()   { e.out = render.AppendRows(e.out, &e.result) }

func (e *exchange) showSnapshot() { e.out = render.AppendSnapshot(e.out, &e.result, &e.labels) }

func (e *exchange) showDays() {
	if e.isV2() {
		e.out = render.AppendDayList(e.out, &e.result, &e.labels)
	} else {
		e.out = render.AppendDays(e.out, &e.result, &e.labels)
	}
}
