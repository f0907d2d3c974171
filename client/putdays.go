package client

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/data/tableref"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// noteOffset records the offset of a subject's time that has another day in UTC.
func noteOffset(w *protocol.Put, subject string, t time.Time) {
	_, offset := t.Zone()
	read := times.Reading{Seconds: t.Unix(), Offset: int64(offset)}
	if !read.IsDay() && read.OnOtherDay() {
		w.Offsets = append(w.Offsets, protocol.TimeOffset{Subject: subject, Seconds: read.Seconds, Offset: read.Offset})
	}
}

// onOwnDays returns a write whose times are on the days of their offsets, except where the market
// zone of its table decides their days.
func (c *Client) onOwnDays(ctx context.Context, w *protocol.Put, opts []CallOption) (*protocol.Put, error) {
	if len(w.Offsets) == 0 {
		return w, nil
	}
	var catalog protocol.Catalog
	if err := c.Catalog(ctx, &catalog, append(slices.Clip(opts), Linearizable())...); err != nil {
		return nil, fmt.Errorf("read the market zone of the table: %w", err)
	}
	table := tableref.Find(catalog.Tables, cmp.Or(w.Table, "1"))
	if table == nil {
		return w, nil // The node rejects the write.
	}
	offsets := make(map[protocol.TimeOffset]int64, len(w.Offsets))
	for _, t := range w.Offsets {
		offsets[protocol.TimeOffset{Subject: t.Subject, Seconds: t.Seconds}] = t.Offset
	}
	own := *w
	own.Reports = slices.Clone(w.Reports)
	for i := range own.Reports {
		r := &own.Reports[i]
		read := func(seconds int64) times.Reading {
			return times.Reading{Seconds: seconds, Offset: offsets[protocol.TimeOffset{Subject: r.Subject, Seconds: seconds}]}
		}
		if table.MarketZone == "" || !times.StoresDays(table) {
			r.ReportDate = read(r.ReportDate).OnOwnDay()
		}
		if table.MarketZone == "" && r.DeclareDate.Given {
			r.DeclareDate.Seconds = read(r.DeclareDate.Seconds).Forward()
		}
	}
	return &own, nil
}
