package lateness

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/data/calendar"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Finding is what has arrived for the subjects of one calendar. A finding without a calendar
// describes all subjects of a fed daily table.
type Finding struct {
	Table, Calendar string
	// Changed is when a value last changed, or when the wait for a change began if that is later.
	// Without a calendar, it is the model.Census.Irregularity of the subjects instead.
	Changed int64
	// Reported is the day of their newest report. If that is the due day or later, it may be any
	// such day.
	Reported int64
}

// merge adds the findings of the other shards. It reports false unless each of them has one, as is
// the case while the catalog changes.
func (f *Finding) merge(others [][]Finding) bool {
	for _, shard := range others {
		i := slices.IndexFunc(shard, func(o Finding) bool { return o.Table == f.Table && o.Calendar == f.Calendar })
		if i < 0 {
			return false
		}
		f.Reported = max(f.Reported, shard[i].Reported)
		if f.Calendar == "" {
			f.Changed += shard[i].Changed
		} else {
			f.Changed = max(f.Changed, shard[i].Changed)
		}
	}
	return len(others) > 0
}

// expectation is a calendar with due or every, and what is known of its data.
type expectation struct {
	*calendar.Calendar
	waitsFrom int64 // the latest Finding.Changed that is known of any shard
	deadline  int64 // for a change after waitsFrom; 0 = not computed yet
	reports   reportSearch
}

// judge returns the older failure of due and every, or the zero value.
func (e *expectation) judge(found *Finding, now int64) protocol.Staleness {
	report, change := e.judgeDue(found, now), e.judgeEvery(found, now)
	if !report.IsStale() || change.IsStale() && change.Since < report.Since {
		return change
	}
	return report
}

func (e *expectation) judgeEvery(found *Finding, now int64) protocol.Staleness {
	if found.Changed > e.waitsFrom || e.deadline == 0 {
		e.waitsFrom = max(e.waitsFrom, found.Changed)
		e.deadline = e.ChangeDeadline(e.waitsFrom)
	}
	if now <= e.deadline {
		return protocol.Staleness{}
	}
	return e.late(found, e.deadline-e.Every, fmt.Sprintf("a change at least every %s, but no value has changed", durationText(e.Every)))
}

func (e *expectation) judgeDue(found *Finding, now int64) protocol.Staleness {
	if !e.ExpectsReports() {
		return protocol.Staleness{}
	}
	day := e.DueDay(now)
	if found.Reported >= day {
		return protocol.Staleness{}
	}
	firstMissing, newest := day, "there is none"
	if found.Reported != noDay {
		firstMissing, newest = e.NextOpenDay(found.Reported), "the newest is of "+dayText(found.Reported)
	}
	return e.late(found, e.DueAt(firstMissing), fmt.Sprintf("a report of %s, but %s", dayText(day), newest))
}

func (e *expectation) late(found *Finding, since int64, expected string) protocol.Staleness {
	subjects := ""
	if e.Tag != (protocol.Tag{}) {
		subjects = fmt.Sprintf(" (the subjects with %s %q)", e.Tag.Kind, e.Tag.Text)
	}
	return protocol.Staleness{Code: protocol.NoticeDataLate, Since: since, Message: fmt.Sprintf(
		"calendar %q of table %q%s expects %s; check what writes the table, or if the market was closed, add that to the calendar",
		e.Name, found.Table, subjects, expected)}
}

func dayText(day int64) string { return string(protocol.AppendDay(nil, day)) }

// durationText returns 5m for 300 seconds, where package time has 5m0s.
func durationText(seconds int64) string {
	text := (time.Duration(seconds) * time.Second).String()
	return strings.NewReplacer("h0m0s", "h", "m0s", "m").Replace(text)
}
