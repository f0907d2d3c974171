package cli

import (
	"context"
	"slices"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/data/dataframe"
	"github.com/kamaitachi/kamaitachi/internal/query/backtest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// resolveGroups sets the dates of a request for groups, or else its single moment.
func (d *dateFlags) resolveGroups(q *protocol.Groups) error {
	dated := protocol.Backtest{Screen: q.Screen}
	err := d.resolve(&dated)
	q.Screen, q.Dates, q.Known, q.Lag = dated.Screen, dated.Dates, dated.Known, dated.Lag
	return err
}

// fetchGroupDates returns all requested groups of each date.
func fetchGroupDates(ctx context.Context, c *client.Client, q protocol.Groups) (*protocol.GroupList, error) {
	of := paging[protocol.GroupList]{&q, q.Limit, seekOffset[protocol.GroupList](&q.Offset, &q.Limit), func(l *protocol.GroupList) bool {
		return slices.ContainsFunc(l.Dates, func(d protocol.GroupDate) bool { return d.Groups-max(q.Offset, 0) > protocol.MaxLimit })
	}}
	pages, err := fetchPages(ctx, c, of, func(l *protocol.GroupList, o client.CallOption) error { return c.Groups(ctx, &q, l, o) })
	if err != nil {
		return nil, err
	}
	all := pages[0]
	for _, l := range pages[1:] {
		for i, d := range l.Dates {
			all.Dates[i].Names = append(all.Dates[i].Names, d.Names...)
		}
		all.DateColumns = appendColumns(all.DateColumns, l.DateColumns)
	}
	return all, nil
}

// groupDatesGrid returns the groups of all dates as one grid.
func groupDatesGrid(q *protocol.Groups, l *protocol.GroupList) *grid {
	notices := make([][]protocol.Notice, len(l.Dates))
	for i := range l.Dates {
		notices[i] = l.Dates[i].Notices
	}
	g := columnsGrid(dataframe.GroupDateColumns(l), dataframe.OfGroupDates(l))
	g.notices = backtest.NoticesOfDates(q.Dates, notices)
	g.more = q.Limit == 0 && slices.ContainsFunc(l.Dates, func(d protocol.GroupDate) bool { return d.Groups-max(q.Offset, 0) > len(d.Names) })
	return g
}

// columnsGrid returns a grid of columns. frame has the same rows.
func columnsGrid(columns []protocol.ScreenValues, frame *dataframe.Frame) *grid {
	g := &grid{frame: frame, rows: make([][]cell, frame.Rows)}
	for c := range columns {
		g.columns = append(g.columns, columns[c].Name)
		for row := range g.rows {
			g.rows[row] = append(g.rows[row], screenCell(&columns[c], row))
		}
	}
	return g
}
