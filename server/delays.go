package server

import (
	"context"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/base/throttle"
	"github.com/kamaitachi/kamaitachi/internal/query/delays"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const (
	judgeEvery        = time.Second
	judgeTimeout      = 10 * time.Second // of asking the other shards
	firstJudgeTimeout = time.Second      // the same for a node that is about to become ready
)

// Delays returns which requests see a stopped feed or late data, or nil if none does. It is for the
// HTTP endpoints, and does not wait.
func (n *Node) Delays() *delays.Board {
	if n.unready.Load() {
		return delays.Unknown(ErrStarting)
	}
	return n.engine.Delays()
}

// judgeCalendars keeps the verdicts on calendars up to date until ctx ends, and logs their changes.
func (n *Node) judgeCalendars(ctx context.Context) {
	lines := throttle.New(n.o.Logger)
	var logged []protocol.TableDelay
	for {
		if !n.unready.Load() {
			round, cancel := context.WithTimeout(ctx, judgeTimeout)
			err := n.engine.JudgeCalendars(round)
			if cancel(); err == nil {
				lines.Ended("calendars", "calendars are judged again")
			} else if ctx.Err() == nil {
				lines.Warn("calendars", "calendars cannot be judged, so late data may go unnoticed", "error", err)
			}
			logged = n.logLateTables(logged)
		}
		if pause.For(ctx, judgeEvery) != nil {
			return
		}
	}
}

// setReady starts or stops serving queries. The node first judges its calendars, so that its first
// response already shows a delay. It does not insist on other shards, which may be starting too.
func (n *Node) setReady(ctx context.Context, ready bool) {
	if ready && n.unready.Load() {
		ctx, cancel := context.WithTimeout(ctx, firstJudgeTimeout)
		defer cancel()
		_ = n.engine.JudgeCalendars(ctx) // judgeCalendars tries again, and logs an error that lasts
	}
	n.unready.Store(!ready)
}

// logLateTables logs how the late tables differ from an earlier list, and returns them.
func (n *Node) logLateTables(before []protocol.TableDelay) []protocol.TableDelay {
	lacks := func(list []protocol.TableDelay, table string) bool {
		return !slices.ContainsFunc(list, func(d protocol.TableDelay) bool { return d.Table == table })
	}
	late := n.engine.LateTables()
	for _, d := range late {
		if lacks(before, d.Table) {
			n.o.Logger.Warn("the data of a table is late", "table", d.Table, "reason", d.Stale.Message)
		}
	}
	for _, d := range before {
		if lacks(late, d.Table) {
			n.o.Logger.Info("the data of a table is no longer late", "table", d.Table)
		}
	}
	return late
}

// appendTables appends the figures of tables, as far as a response has room for them.
func (n *Node) appendTables(s protocol.StatList) protocol.StatList {
	const reserve = 256 // for the figures that follow, and those of a gateway
	tables := n.engine.TableStats()
	return append(s, tables[:min(len(tables), max(protocol.MaxStats-reserve-len(s), 0))]...)
}
