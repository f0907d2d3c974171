package replica

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/language"
	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
	"github.com/kamaitachi/kamaitachi/internal/query/hidden"
	"github.com/kamaitachi/kamaitachi/internal/query/logstep"
	"github.com/kamaitachi/kamaitachi/internal/schema"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// writeKind is a kind of write that release 0.1.0 cannot apply, or would apply differently: a new
// operation, or a new option of an existing one.
type writeKind struct {
	name string                       // for error messages, such as "joining two subjects"
	is   func(w *protocol.Write) bool // called for every write, so it must be cheap
}

// writeKinds lists the kinds in the order in which they were added. The level of a kind is its
// position, counted from 1. Levels are stored and sent to other nodes, so rows are only appended.
var writeKinds = withLanguageKinds([]writeKind{
	{"joining two subjects", func(w *protocol.Write) bool { return w.Rename != nil && w.Rename.Join }},
	{"a table setting (keep, report types, amendments, splits or per_share)", usesSettings},
	{"a fiscal_year_end with an effective day", func(w *protocol.Write) bool { return w.Subjects != nil && w.Subjects.DatesYearEnd() }},
	{"a formula, a saved screen, or a change of a title, unit or display format", defines},
	{"a feed, or the removals of a mirror", func(w *protocol.Write) bool { return w.Feed != nil }},
	{"an import that can be undone", undoable},
	{"the placement of a table", places},
	{"the indicator flag shares", setsShares},
	// Level 9 is the language of release 0.3.0.
	{"deleting in steps, or keeping imports for each table", logstep.Is},
	{"a saved screen with parameters", savesParams},
	{"a fenced rename or change of the catalog", func(w *protocol.Write) bool { return w.Fence().Given() }},
	{"the market zone of a table", setsMarketZone},
	// Level 14 is the language of release 0.4.0.
	{"a conditional write of subjects", func(w *protocol.Write) bool { return w.Subjects != nil && w.Subjects.Expected != 0 }},
	{"hiding a subject", hides},
	{"the setting fresh of a formula", setsFresh},
	// From here on each release has one level, so that an upgrade is one decision.
	{"a calendar or the date of a tag", addedBy050},
	{"the table setting local_midnights or rows_table", addedBy060},
})

// addedBy060 reports whether a write uses anything that release 0.5.0 lacks.
func addedBy060(w *protocol.Write) bool {
	return w.Tables != nil && slices.ContainsFunc(w.Tables.Tables, func(t protocol.Table) bool { return schema.UsesRelease(&t, "0.6.0") })
}

// addedBy050 reports whether a write uses anything that release 0.4.0 lacks.
func addedBy050(w *protocol.Write) bool {
	return w.Tables != nil && (formulaLevel(w.Tables.Tables) > language.V040 || slices.ContainsFunc(w.Tables.Tables, hasCalendars))
}

func hasCalendars(t protocol.Table) bool { return len(t.Calendars) > 0 }

// withLanguageKinds inserts the releases of the expression language that have a level of their own.
func withLanguageKinds(kinds []writeKind) []writeKind {
	for _, level := range []language.Level{language.V030, language.V040} {
		release := level.Release()
		kinds = slices.Insert(kinds, int(release.WriteLevel-1), writeKind{
			name: "an expression with " + release.Example + ", or other syntax of release " + release.Name,
			is:   func(w *protocol.Write) bool { return w.Tables != nil && formulaLevel(w.Tables.Tables) == level },
		})
	}
	return kinds
}

// extendedLevel is a level that only programs support which can open a store of the extended
// format.
const extendedLevel = 2

// catalogLevel returns the level that a program needs to use stored tables, if that is more than
// every program has which opens the extended format; otherwise 0.
func catalogLevel(tables []protocol.Table) uint64 {
	const everyExtended = 7
	if level := WriteLevel(&protocol.Write{Tables: &protocol.PutTables{Tables: tables}}); level > everyExtended {
		return level
	}
	return 0
}

// StoredLevel returns the write level that shows in the catalog and the format of a store. steps
// and hiding are the store's RequiresSteps and RequiresHiding.
func StoredLevel(tables []protocol.Table, steps, hiding bool) uint64 {
	level := WriteLevel(&protocol.Write{Tables: &protocol.PutTables{Tables: tables}})
	if steps {
		level = max(level, WriteLevel(logstep.Sample()))
	}
	if hiding {
		level = max(level, WriteLevel(hidden.SampleWrite()))
	}
	return level
}

// formulaLevel returns the highest level of the formulas of some tables. An older node would reject
// them, and so diverge. If that depends on formulas of earlier writes, Engine.Divide asks for the
// level.
func formulaLevel(tables []protocol.Table) (highest language.Level) {
	var all syntax.Formulas
	var added []*syntax.Formula
	for _, t := range tables {
		for _, f := range t.Formulas {
			added = append(added, all.Add(t.Name, t.Number, f.ID, f.Expression))
		}
	}
	for _, f := range added {
		highest = max(highest, f.Level())
	}
	return highest
}

func savesParams(w *protocol.Write) bool {
	return w.Tables != nil && slices.ContainsFunc(w.Tables.Tables, func(t protocol.Table) bool {
		return slices.ContainsFunc(t.Screens, func(s protocol.SavedScreen) bool { return s.Screen.Params != "" })
	})
}

func setsFresh(w *protocol.Write) bool {
	return w.Tables != nil && slices.ContainsFunc(w.Tables.Tables, func(t protocol.Table) bool {
		return slices.ContainsFunc(t.Formulas, func(f protocol.Formula) bool { return f.Fresh != "" })
	})
}

func setsShares(w *protocol.Write) bool {
	return w.Tables != nil && slices.ContainsFunc(w.Tables.Tables, func(t protocol.Table) bool { return t.SetsShares() })
}

func setsMarketZone(w *protocol.Write) bool {
	return w.Tables != nil && slices.ContainsFunc(w.Tables.Tables, func(t protocol.Table) bool { return t.MarketZone != "" })
}

func usesSettings(w *protocol.Write) bool {
	if w.Tables != nil {
		for i := range w.Tables.Tables {
			if w.Tables.Tables[i].SetsSettings() {
				return true
			}
		}
	}
	return w.Remove != nil && w.Remove.Kind == protocol.RemoveExpired
}

func defines(w *protocol.Write) bool {
	return w.Tables != nil && slices.ContainsFunc(w.Tables.Tables, func(t protocol.Table) bool { return t.Defines() })
}

func hides(w *protocol.Write) bool {
	return w.Subjects != nil && hidden.NamedBy(w.Subjects.Subjects) || w.Feed != nil && hidden.NamedBy(w.Feed.Subjects)
}

func places(w *protocol.Write) bool {
	return w.Tables != nil && slices.ContainsFunc(w.Tables.Tables, func(t protocol.Table) bool { return t.Placement != protocol.PlacementUnknown })
}

func undoable(w *protocol.Write) bool {
	return w.Put != nil && w.Put.Undoable || w.Subjects != nil && w.Subjects.Import.Given() || w.Remove != nil && w.Remove.Undo ||
		w.Feed != nil && w.Feed.Put.Undoable
}

// levelOf returns the level that a node needs to apply w; 0 = every version can.
func levelOf(kinds []writeKind, w *protocol.Write) uint64 {
	for i := len(kinds); i > 0; i-- {
		if kinds[i-1].is(w) {
			return uint64(i)
		}
	}
	return 0
}
