package protocol

var (
	groupsLayout    = layoutOf[Groups]()
	groupListLayout = layoutOfReply[GroupList]()
)

// Groups requests aggregates over the subjects that satisfy the condition of a screen, with one row
// for each group. The columns and the sort keys are aggregate functions, such as median(pe) or
// count(). Without sort keys, the groups are sorted by name. TopPer is not allowed.
type Groups struct {
	Screen `wire:"screen"`
	// By is the grouping, such as tag("industry") or another expression. A subject with several
	// tags counts in the group of each tag.
	By string `wire:"by"`

	// Dates, if it is not empty, replaces At. Dates, Known and Lag mean the same as in a Backtest.
	Dates []int64   `wire:"dates,max=MaxBacktestDates,feature=formulas"`
	Known Knowledge `wire:"known,feature=formulas"`
	Lag   int       `wire:"lag,feature=formulas"`
}

// Backtest returns the screen and the dates of the request.
func (g *Groups) Backtest() Backtest {
	return Backtest{Screen: g.Screen, Dates: g.Dates, Known: g.Known, Lag: g.Lag}
}

// NamesTables reports whether the screen or the grouping may refer to a table other than Table.
func (g *Groups) NamesTables() bool { return g.Screen.NamesTables() || namesTable(g.By) }

// AppendTo appends the message.
func (g *Groups) AppendTo(dst []byte) []byte { return groupsLayout.appendTo(dst, g) }

// Decode reads the message.
func (g *Groups) Decode(payload []byte) error { return groupsLayout.decodeMessage(payload, g) }

// GroupList is the response to Groups. Its rows are in the requested order.
type GroupList struct {
	Applied uint64
	// Stale says why and since when the data may be out of date. The SDK sets it from the header of
	// the response.
	Stale Staleness
	// Total is the number of subjects that satisfy the condition.
	Total int `wire:"total"`
	// Ungrouped is the number of these subjects that belong to no group.
	Ungrouped int `wire:"ungrouped"`
	// Universe is the number of subjects that have a report which the screen sees.
	Universe int `wire:"universe"`
	// Groups is the number of groups before Offset and Limit are applied.
	Groups int `wire:"groups"`
	// Names holds the name of each row's group.
	Names   []string       `wire:"names,max=MaxLimit"`
	Columns []ScreenValues `wire:"columns,max=MaxIndicators"`
	// Notices is set only if the request asks for notices.
	Notices []Notice `wire:"notices,max=MaxNotices,feature=notices,requested"`

	// If the request has Dates, the results are in Dates and DateColumns instead of the fields
	// above. The method Date returns the result at one date.
	Dates []GroupDate `wire:"dates,max=MaxBacktestDates,feature=formulas,requested"`
	// DateColumns holds all columns of the first date, then all columns of the second date, and so
	// on.
	DateColumns []ScreenValues `wire:"date_columns,max=maxList,feature=formulas,requested"`

	// LeftOut is as in ScreenResult.
	LeftOut int `wire:"left_out,feature=release_0_8"`
}

// GroupDate is the result of Groups at one of its dates, without the columns.
type GroupDate struct {
	At        int64    `wire:"at"`
	Total     int      `wire:"total"`
	Ungrouped int      `wire:"ungrouped"`
	Universe  int      `wire:"universe"`
	Groups    int      `wire:"groups"`
	Names     []string `wire:"names,max=MaxLimit"`
	Notices   []Notice `wire:"notices,max=MaxNotices"`
	LeftOut   int      `wire:"left_out,feature=release_0_8"`
}

// Date returns the result at Dates[i]. It shares memory with g.
func (g *GroupList) Date(i int) *GroupList {
	d := &g.Dates[i]
	n := len(g.DateColumns) / len(g.Dates)
	return &GroupList{
		Applied:   g.Applied,
		Total:     d.Total,
		Ungrouped: d.Ungrouped,
		Universe:  d.Universe,
		Groups:    d.Groups,
		Names:     d.Names,
		Columns:   g.DateColumns[i*n : (i+1)*n : (i+1)*n],
		Notices:   d.Notices,
		LeftOut:   d.LeftOut,
	}
}

// AddDate appends l as the result at the date at. g then shares memory with l.
func (g *GroupList) AddDate(at int64, l *GroupList) {
	g.Dates = append(g.Dates, GroupDate{
		At:        at,
		Total:     l.Total,
		Ungrouped: l.Ungrouped,
		Universe:  l.Universe,
		Groups:    l.Groups,
		Names:     l.Names,
		Notices:   l.Notices,
		LeftOut:   l.LeftOut,
	})
	g.DateColumns = append(g.DateColumns, l.Columns...)
}

// AppendTo appends the message.
func (g *GroupList) AppendTo(dst []byte) []byte { return groupListLayout.appendTo(dst, g) }

// Decode reads the message, which owns what it holds.
func (g *GroupList) Decode(payload []byte) error {
	return groupListLayout.decodeMessage(payload, g)
}
