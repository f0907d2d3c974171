package write

import (
	"cmp"
	"strconv"

	"github.com/kamaitachi/kamaitachi/internal/base/keycode"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
)

// The checks of this file reject a valid Put that would probably not be stored as it is meant. They
// run only before the log. An import is exempt: its program judges the whole file, and has flags
// that state what is meant.

// maxCodeWidth is the largest number of digits to which a numeric code is padded in practice.
const maxCodeWidth = 12

func ambiguous(format string, args ...any) error {
	err := protocol.Errorf(protocol.CodeBadRequest, format, args...)
	err.Detail = protocol.AmbiguousWrite
	return err
}

// CheckIntent rejects a strict Put with conflicting rows, or with a code that has lost or gained
// zeros. The Put must have passed Check, and must not be localized.
func CheckIntent(rt *model.Root, w *protocol.Write) error {
	if !w.Strict() || w.Put == nil || w.Put.Import.Given() {
		return nil
	}
	slot, err := rt.Catalog().Slot(w.Put.Table)
	if err != nil {
		return err
	}
	return cmp.Or(checkConflicts(rt.Catalog().Table(slot), w.Put.Reports), checkCodes(rt, w.Put.Reports))
}

// identityIn returns the identity of a report in a table.
func identityIn(t *protocol.Table, r *protocol.Report) protocol.Removal {
	return cancellations{defaultType: t.DefaultReportType}.identity(r.Subject, r.ReportDate, r.Type, r.DeclareDate)
}

// checkConflicts rejects two different rows of one report. Quotes are exempt in a table that turns
// their times into days, where the last quote is meant to win.
func checkConflicts(t *protocol.Table, reports []protocol.Report) error {
	if len(reports) < 2 {
		return nil
	}
	mergesQuotes := t.MarketZone != "" && times.StoresDays(t)
	first := make(map[protocol.Removal]int, len(reports))
	for i := range reports {
		r := &reports[i]
		id := identityIn(t, r)
		earlier, repeated := first[id]
		switch {
		case !repeated:
			first[id] = i
		case mergesQuotes && times.Timed(protocol.At(r.ReportDate)):
		case !sameContents(&reports[earlier], r):
			return ambiguous("rows %d and %d give different values to one report of %q for %s; send only one of them, or tell them apart by "+
				"report_type or declare_date; several times of one day need UTC, or a table with a market_zone", earlier, i, r.Subject, times.Format(r.ReportDate))
		}
	}
	return nil
}

// sameContents reports whether two rows of one Put have the same values and labels.
func sameContents(a, b *protocol.Report) bool {
	for column := range max(len(a.Values), len(b.Values)) {
		x, y := valueAt(a.Values, column), valueAt(b.Values, column)
		if x != y && !sameValue(x, y) {
			return false
		}
	}
	return a.Period == b.Period && a.Year == b.Year
}

// checkCodes rejects a new subject whose key differs only in leading zeros from that of a stored
// subject, or of another new subject of the write.
func checkCodes(rt *model.Root, reports []protocol.Report) error {
	var added map[string]string // It has the new keys, by their form without zeros.
	for rest := reports; len(rest) > 0; rest = rest[ofSameSubject(rest):] {
		key := rest[0].Subject
		if from, to := keycode.Bounds(key); from == to {
			continue
		}
		if _, stored := rt.Find(key); stored {
			continue
		}
		short := keycode.Unpad(key)
		twin := added[short]
		if twin == "" {
			twin = storedTwin(rt, short)
		}
		if twin != "" && twin != key {
			other := "another subject"
			if rt.SuggestsNames() {
				other = strconv.Quote(twin)
			}
			return ambiguous("the new subject %q differs from %s only in leading zeros; if they are the same, use one spelling, and keep "+
				"codes as text; if they are different, create the subject before you write its reports", key, other)
		}
		if added == nil {
			added = map[string]string{}
		}
		added[short] = key
	}
	return nil
}

// storedTwin returns the key of a stored subject that is short with any number of zeros, or "".
func storedTwin(rt *model.Root, short string) string {
	from, to := keycode.Bounds(short)
	for width := to - from; width <= max(to-from, maxCodeWidth); width++ {
		key := keycode.Pad(short, width)
		if _, stored := rt.Find(key); stored {
			return key
		}
	}
	return ""
}
