package cachetest

import (
	"fmt"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// This file defines saved screens, and the requests of customers for them.

// savedColumns have every type. Only the last depends on the universe.
var savedColumns = []protocol.ScreenColumn{
	{Of: "name"}, {As: "sector", Of: `tag("sector")`}, {Of: "report_date"}, {As: "price", Of: "px.close"},
	{As: "scaled", Of: "price * $factor"}, {As: "dear", Of: "scaled > 700"}, {As: "size", Of: `if(dear, "large", lower(name))`},
	{As: "dollars", Of: "px.usd"}, {As: "trailing", Of: "finance.trailing"}, {Of: "px.volume + 1"}, {As: "order", Of: "rank(price)"},
}

// savedFilters holds the filters that a customer may set.
var savedFilters = []protocol.ScreenFilter{
	{Column: "price", Min: protocol.Some(200.0)}, {Column: "price", Min: protocol.Some(500.0)},
	{Column: "dollars", Min: protocol.Some(9e3), Max: protocol.Some(4e5)}, {Column: "trailing", Max: protocol.Some(2e3)},
	{Column: "dear", Max: protocol.Some(0.0)}, {Column: "sector", In: []string{"S0", "S2"}}, {Column: "size", In: []string{"large"}},
	{Column: "report_date", From: "2024-05-03"}, {Column: "order", Max: protocol.Some(300.0)}, {Column: "name", Contains: "bank"},
}

// savedPerTable is the number of saved screens of each table.
const savedPerTable = 2

func savedName(table string, i int) string { return fmt.Sprint(table, "_", i) }

// saveScreens creates or replaces all saved screens.
func (m *market) saveScreens() {
	for _, table := range []string{"px", "finance"} {
		t := protocol.Table{Name: table}
		for i := range savedPerTable {
			s := protocol.SavedScreen{Name: savedName(table, i), Screen: protocol.Screen{
				Columns: savedColumns, Params: `{"factor":1}`, Sort: []protocol.ScreenKey{{Of: "price"}},
				Where: oneOf(m.rnd, "", oneOf(m.rnd, conditions...)), Among: rarely(m.rnd, conditions...),
				Fresh: rarely(m.rnd, protocol.FreshNone, "60d"), Topic: rarely(m.rnd, "listed"), Today: rarely(m.rnd, true),
			}}
			if m.rnd.IntN(4) == 0 {
				s.Known, s.Lag = protocol.KnownAtDate, -2
			}
			t.Screens = append(t.Screens, s)
		}
		m.write(&protocol.PutTables{Tables: []protocol.Table{t}})
	}
}

// customer holds the options of a request for a saved screen.
type customer struct {
	screen   int
	filters  []protocol.ScreenFilter
	selected []string
	sortedBy string
	params   protocol.Params
	endUser  bool
}

var customerOptions = []option{
	{"saved screen", 2, func(m *market, q *question) { q.customer.screen = m.rnd.IntN(savedPerTable) }},
	{"filters", 3, func(m *market, q *question) {
		q.customer.filters = nil
		for range m.rnd.IntN(3) {
			q.customer.filters = append(q.customer.filters, oneOf(m.rnd, savedFilters...))
		}
	}},
	{"select", 2, func(m *market, q *question) {
		q.customer.selected = oneOf(m.rnd, nil, []string{"dollars", "name"}, []string{"sector", "size", "dear", "trailing"})
	}},
	{"sort key", 2, func(m *market, q *question) { q.customer.sortedBy = oneOf(m.rnd, "", "name", "sector", "dollars") }},
	{"parameters", 2, func(m *market, q *question) { q.customer.params = rarely[protocol.Params](m.rnd, `{"factor":2}`) }},
	{"end user", 2, func(m *market, q *question) { q.customer.endUser = oneOf(m.rnd, false, true) }},
}

// savedScreen is a customer's request. Only a user of the users file may set a date or a topic.
func savedScreen(q *question) (protocol.Op, protocol.Message) {
	c := &q.customer
	s := &protocol.Screen{
		Saved: savedName(q.table, c.screen), Filters: c.filters, Select: c.selected, Params: c.params,
		Limit: q.limit, Notices: q.notices,
	}
	if c.sortedBy != "" {
		s.Sort = []protocol.ScreenKey{{Of: c.sortedBy, Order: q.order}}
	}
	switch {
	case c.endUser && q.universe == aList:
		s.EndUserRows, s.Only = 100, q.list
	case c.endUser:
		s.EndUserRows = 100
	case q.universe == aList:
		s.Subjects = q.list
	case q.universe == aTopic:
		s.Topic = "listed"
	default:
		s.At, s.KnownAt = q.at, q.knownAt
	}
	return protocol.OpScreen, s
}
