package write

import (
	"cmp"
	"fmt"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// Whether a FeedWrite is applied depends on the catalog, the subjects and the records of feeds, and
// never on stored reports. Nodes that keep different reports therefore agree on every cursor.

// changesReports reports whether a write needs its table.
func changesReports(w *protocol.FeedWrite) bool { return len(w.Put.Reports)+len(w.Removals) > 0 }

// checkFeed checks a whole FeedWrite before any of it is applied. The plan is that of its reports.
func checkFeed(rt *model.Root, w *protocol.FeedWrite) (plan putPlan, err error) {
	if err := checkFeedFields(w); err != nil {
		return plan, err
	}
	if w.Name != "" {
		if err := checkCursor(rt, w); err != nil {
			return plan, err
		}
	}
	// The stricter limit on former keys is checked when the subjects are applied.
	if err := checkSubjects(rt, &protocol.PutSubjects{Subjects: w.Subjects}, false); err != nil || !changesReports(w) {
		return plan, err
	}
	if plan, err = checkPut(rt.Catalog(), &w.Put); err != nil {
		return plan, err
	}
	for i := range w.Removals {
		r := &w.Removals[i]
		id := protocol.Report{Subject: r.Subject, ReportDate: r.ReportDate, Type: r.Type, DeclareDate: r.DeclareDate}
		if err := checkReport(&id, &protocol.Report{}, rt.Catalog(), &plan); err != nil {
			return plan, fmt.Errorf("removal %d: %w", i, err)
		}
		if r.After < 0 || r.After > len(w.Put.Reports) {
			return plan, validate.BadRequest("removal %d: after is %d, but the write has %d reports", i, r.After, len(w.Put.Reports))
		}
	}
	return plan, nil
}

// checkFeedFields checks what does not depend on the root.
func checkFeedFields(w *protocol.FeedWrite) error {
	s := &w.Status
	switch {
	case len(w.Removals) > protocol.MaxWriteRows:
		return validate.BadRequest("%d removals in one write, at most %d are allowed", len(w.Removals), protocol.MaxWriteRows)
	case changesReports(w) && w.Put.Table == "":
		return validate.BadRequest("feed: reports and removals require a table")
	case w.Name == "" && (w.Expected+w.Cursor+w.Source != "" || w.Drop || *s != protocol.FeedStatus{}):
		return validate.BadRequest("feed: a cursor, source, status or drop requires the name of the feed")
	case w.Name == "":
		return nil
	case w.Drop && (w.Cursor != "" || changesReports(w) || len(w.Subjects) > 0):
		return validate.BadRequest("feed: a drop must not have a new cursor or changes")
	case !w.Drop && (w.Cursor == "" || len(w.Cursor) > protocol.MaxCursorLen):
		return validate.BadRequest("feed: the cursor has %d bytes, expected 1 to %d", len(w.Cursor), protocol.MaxCursorLen)
	case s.LagMillis < 0 || s.SlotBytes < 0 || s.Interval < 0 || s.Interval > protocol.MaxFeedInterval:
		return validate.BadRequest("feed: lag, slot size and interval must not be negative, and the interval at most a year")
	}
	if w.Put.Table != "" {
		if err := checkName("table", w.Put.Table); err != nil {
			return err
		}
	}
	return cmp.Or(checkName("feed", w.Name), checkText("cursor", w.Cursor), checkText("source", w.Source), checkText("error", s.Error))
}

// checkCursor compares a write with the record of its feed.
func checkCursor(rt *model.Root, w *protocol.FeedWrite) error {
	f, exists := rt.Feed(w.Name)
	switch {
	case w.Drop && !exists:
		return protocol.Errorf(protocol.CodeNotFound, "unknown feed %q", w.Name)
	case exists && f.Table != w.Put.Table && f.Table != feedTable(rt, w.Put.Table):
		// Permissions are by table, so the table also protects the record.
		return validate.BadRequest("feed %q belongs to table %q, not to %q; use another name, or drop the feed", w.Name, f.Table, w.Put.Table)
	case w.Expected != f.Cursor && (!w.Drop || w.Expected != ""):
		return cursorMismatch(w.Name, f.Cursor, w.Expected)
	case !exists && len(rt.Feeds()) >= protocol.MaxFeeds:
		return validate.BadRequest("there are %d feeds, which is the maximum; drop one", protocol.MaxFeeds)
	}
	return nil
}

// checkFence compares the fence of a write with the record of its feed.
func checkFence(rt *model.Root, fence protocol.Fence) error {
	if !fence.Given() {
		return nil
	}
	if err := checkName("feed", fence.Feed); err != nil {
		return err
	}
	if fence.Cursor == "" {
		return validate.BadRequest("a fence requires the cursor of feed %q", fence.Feed)
	}
	if f, _ := rt.Feed(fence.Feed); f.Cursor != fence.Cursor {
		return cursorMismatch(fence.Feed, f.Cursor, fence.Cursor)
	}
	return nil
}

func cursorMismatch(feed, stored, expected string) error {
	e := protocol.Errorf(protocol.CodeCursorMismatch, "feed %q: the stored cursor is %q, not %.1024q; another feeder has this name, or "+
		"the feed was dropped or restored from a backup", feed, stored, expected)
	e.Detail = stored
	return e
}

// feedTable returns the name of a table, or ref itself if there is no such table yet.
func feedTable(rt *model.Root, ref string) string {
	if slot, ok := rt.Catalog().Find(ref); ok && ref != "" {
		return rt.Catalog().Table(slot).Name
	}
	return ref
}

// checkFeedDates rejects a report so far in the future that it would make the table's retention
// drop others by mistake.
func checkFeedDates(t *protocol.Table, reports []protocol.Report, now int64) error {
	if t.Keep == "" {
		return nil
	}
	for i := range reports {
		if r := &reports[i]; protocol.DayStart(r.ReportDate) > now+int64(t.Cadence.MaxStep())*protocol.SecondsPerDay {
			return validate.BadRequest("subject %q: report_date %s is more than %d days in the future, and table %q (keep %s) would drop "+
				"older reports; correct the date, or set keep to none", r.Subject, timeText(r.ReportDate), t.Cadence.MaxStep(), t.Name, t.Keep)
		}
	}
	return nil
}

// admitFeed is checkFeed before the log. It also enforces the limit of reports per subject, which
// depends on stored reports and so is not checked again when the write is applied.
func admitFeed(rt *model.Root, w *protocol.FeedWrite) error {
	plan, err := checkFeed(rt, w)
	if err != nil {
		return err
	}
	var incoming map[string]int // by subject; counted when one is near the limit
	reports := w.Put.Reports
	for rest := reports; len(rest) > 0; rest = rest[ofSameSubject(rest):] {
		key := rest[0].Subject
		n, ok := rt.Find(key)
		if !ok {
			continue
		}
		stored := int(rt.Table(plan.slot).Summary(n).Reports)
		if stored+len(reports) <= protocol.MaxSubjectRows {
			continue
		}
		if incoming == nil {
			incoming = map[string]int{}
			for i := range reports {
				incoming[reports[i].Subject]++
			}
		}
		if err := checkRows(key, stored+incoming[key]); err != nil {
			return err
		}
	}
	return nil
}
