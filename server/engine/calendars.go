package engine

import (
	"context"
	"errors"
	"fmt"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/lateness"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
)

func (e *Engine) newCalendarMonitor() *lateness.Monitor {
	return lateness.New(lateness.Source{
		Root: func() *model.Root { return &e.current().Root }, Times: e.writer.Changes.Of, Pager: e.pager,
	})
}

// JudgeCalendars finds the tables whose data is late. A node calls it each second. It asks the
// other shards only if its own share lacks expected data. After an error, the tables that it could
// not judge keep their verdicts. It also starts to time the heartbeats that came from the store.
func (e *Engine) JudgeCalendars(ctx context.Context) error {
	e.noteArrivals(nil, e.clockTime())
	return errors.Join(e.judgeCalendars(ctx), e.saveVerdicts())
}

// saveVerdicts stores what the next start could not derive from the store. That is rarely anything,
// and otherwise it does not touch the lock of writes.
func (e *Engine) saveVerdicts() error {
	lateSince := map[uint32]int64{}
	for _, late := range e.LateTables() {
		if e.Partial(late.Table) {
			lateSince[late.Number] = late.Stale.Since
		}
	}
	if !e.writer.Changes.NeedsSaving(lateSince) {
		return nil
	}
	e.applying.Lock()
	defer e.done()
	if err := e.writer.SaveChangeTimes(lateSince); err != nil {
		return fmt.Errorf("store the verdicts: %w", err)
	}
	return nil
}

func (e *Engine) judgeCalendars(ctx context.Context) error {
	now := e.calendarTime()
	undecided, err := e.calendars.Judge(now, nil)
	if !undecided {
		return err
	}
	others, err := e.shards.surveys.OtherFindings(ctx, now)
	if err != nil {
		return fmt.Errorf("ask the other shards which data has arrived: %w", err)
	}
	_, err = e.calendars.Judge(now, others)
	return err
}

// calendarTime returns the time up to which this node would have the data that has arrived.
func (e *Engine) calendarTime() int64 {
	if node := e.nodeStaleness(); node.IsStale() {
		return node.Since
	}
	return e.now()
}

// judgeAfterWrite lets the client of a write that brings late data, or changes the catalog, see the
// new verdict in its next query. before is the catalog before the write.
func (e *Engine) judgeAfterWrite(before *model.Catalog) {
	if len(e.calendars.Verdicts().Late) > 0 || e.root.Load().Catalog() != before {
		e.calendars.TryJudge(e.calendarTime())
	}
}

// greatestZoneLead is how many seconds before UTC a day begins in the easternmost zone. A report
// date that is further ahead must not silence an alert on the age of the newest report.
const greatestZoneLead = 14 * 60 * 60

// TableStats returns the figures of each table: whether it is delayed, the date of its newest
// report, and when a value last changed. A table lacks the figures that are not known, and those of
// a split table describe this shard's share. The verdicts come first. It is for the node.
func (e *Engine) TableStats() (s protocol.StatList) {
	rt := e.root.Load()
	for _, d := range e.tableDelays(rt) {
		delayed := protocol.Stat{Name: "table_delayed_" + d.Table}
		if d.Stale.IsStale() {
			delayed.Number = 1
		}
		s = append(s, delayed)
	}
	s = e.appendCauseStats(s, rt)
	for slot := range rt.Slots() {
		info := rt.Catalog().Table(slot)
		if info == model.DeletedTable {
			continue
		}
		if date, ok := rt.Table(slot).NewestDate(e.now() + greatestZoneLead); ok {
			s = append(s, protocol.Stat{Name: "table_newest_report_" + info.Name, Number: float64(date)})
		}
		if at := e.writer.Changes.Of(info.Number, protocol.Tag{}).Changed; at != 0 {
			s = append(s, protocol.Stat{Name: "table_last_change_" + info.Name, Number: float64(at)})
		}
	}
	return s
}
