package decode

import (
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// tableFields are the fields of a table in POST /api/v1/tables: those of GET. Others are errors: a
// misspelt one would leave the catalog as it is, and say nothing.
var tableFields = map[string]func(*protocol.Table, *reader){
	"number":              func(t *protocol.Table, r *reader) { t.Number = r.number32() },
	"name":                func(t *protocol.Table, r *reader) { t.Name = r.Text() },
	"default_report_type": func(t *protocol.Table, r *reader) { t.DefaultReportType = r.OptionalText() },
	"indicators":          readIndicators,
	"series":              readSeries,
	"cadence":             func(t *protocol.Table, r *reader) { readWord(r, &t.Cadence, protocol.ParseCadence) },
	"keep":                func(t *protocol.Table, r *reader) { t.Keep = readKeep(r) },
	"report_types":        readReportTypes,
	"amendments":          func(t *protocol.Table, r *reader) { readWord(r, &t.Amendments, protocol.ParseAmendments) },
	"splits":              func(t *protocol.Table, r *reader) { t.Splits = r.OptionalText() },
	"placement":           func(t *protocol.Table, r *reader) { readWord(r, &t.Placement, protocol.ParsePlacement) },
	"market_zone":         func(t *protocol.Table, r *reader) { t.MarketZone = r.OptionalText() },
	"local_midnights":     readLocalMidnights,
	"rows_table":          func(t *protocol.Table, r *reader) { t.RowsTable = r.name() },
	"formulas":            readFormulas,
	"screens":             readSavedScreens,
}

// indicatorFields are the fields of an indicator there.
var indicatorFields = map[string]func(*indicatorBody, *reader){
	"id":      func(i *indicatorBody, r *reader) { i.ID = r.Text() },
	"code":    func(i *indicatorBody, r *reader) { i.Code = r.OptionalText() },
	"title":   func(i *indicatorBody, r *reader) { i.Title = i.text(r, protocol.SetTitle) },
	"unit":    func(i *indicatorBody, r *reader) { i.Unit = i.text(r, protocol.SetUnit) },
	"format":  func(i *indicatorBody, r *reader) { i.Format = i.text(r, protocol.SetFormat) },
	"update":  func(i *indicatorBody, r *reader) { i.update = r.OptionalBool() },
	"kind":    func(i *indicatorBody, r *reader) { readWord(r, &i.Kind, protocol.ParseMeasure) },
	"retired": func(i *indicatorBody, r *reader) { i.Retired = r.OptionalBool() },
	"per_share": func(i *indicatorBody, r *reader) {
		given := !r.Null()
		i.PerShare = given && r.OptionalBool()
		i.NotPerShare = given && !i.PerShare
	},
	"shares": func(i *indicatorBody, r *reader) {
		given := !r.Null()
		i.Shares = given && r.OptionalBool()
		i.NotShares = given && !i.Shares
	},
}

// readTables reads a list of tables.
func readTables(r *reader) (tables []protocol.Table, err error) {
	if r.Open('[', "a list of tables") {
		for first := true; r.Next(']', &first); {
			if len(tables) == protocol.MaxTables {
				r.Fail("more than %d tables in one write", protocol.MaxTables)
				break
			}
			var t protocol.Table
			readObject(r, &t, tableFields)
			if t.Name == "" {
				r.Field = "name"
				r.Fail("the table's name is required")
			}
			tables = append(tables, t)
		}
	}
	return tables, r.end()
}

func readIndicators(t *protocol.Table, r *reader) {
	t.Indicators = nil
	if r.Null() || !r.Open('[', "a list of indicators") {
		return
	}
	for first := true; r.Next(']', &first); {
		if len(t.Indicators) == protocol.MaxIndicators {
			r.Fail("more than %d indicators in one table", protocol.MaxIndicators)
			return
		}
		var i indicatorBody
		if readObject(r, &i, indicatorFields); !i.update {
			i.Set = 0
		}
		t.Indicators = append(t.Indicators, i.Indicator)
	}
}

// readSeries reads a series, so that its fault is named where it stands.
func readSeries(t *protocol.Table, r *reader) {
	t.Series = r.OptionalText()
	if _, err := protocol.ParseSeries(t.Series); err != nil {
		r.Fail("%.80q: %v", t.Series, err)
	}
}

// readLocalMidnights reads a boolean that sets or clears the flag; null leaves it unchanged.
func readLocalMidnights(t *protocol.Table, r *reader) {
	given := !r.Null()
	t.LocalMidnights = given && r.OptionalBool()
	t.NoLocalMidnights = given && !t.LocalMidnights
}

func readKeep(r *reader) string {
	keep := r.OptionalText()
	if _, err := protocol.ParseRetention(keep); err != nil {
		r.Fail("%.40q: %v", keep, err)
	}
	return keep
}

// readReportTypes reads the default report types. An empty list clears them.
func readReportTypes(t *protocol.Table, r *reader) {
	if t.ReportTypes = nil; r.Null() {
		return
	}
	list := r.Peek() == '['
	if t.ReportTypes = r.List(nil); list && len(t.ReportTypes) == 0 {
		t.ReportTypes = []string{protocol.NoSetting}
	}
	if err := protocol.CheckReportTypes(t.ReportTypes); err != nil {
		r.Fail("%v", err)
	}
}

// readWord reads one of a few words; null and "" say nothing.
func readWord[T any](r *reader, dst *T, parse func(string) (T, error)) {
	var none T
	*dst = none
	text := strings.TrimSpace(r.OptionalText())
	if text == "" {
		return
	}
	value, err := parse(text)
	if err != nil {
		r.Fail("%.40q is not known; %v", text, err)
	}
	*dst = value
}

// number32 reads a whole number from 0 to 2^32-1.
func (r *reader) number32() uint32 {
	n := r.OptionalInt()
	if n != int64(uint32(n)) {
		r.Fail("%d is outside 0 to %d", n, uint32(1<<32-1))
	}
	return uint32(n)
}
