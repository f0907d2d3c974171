package detect

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/detect/roles"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// assign gives a column to an option, unless the column is nil or the user has set the option.
func (g *guess) assign(word string, c *column) {
	if c != nil && g.Words[word] == "" {
		c.Used = true
		g.say(word, c.Name, "")
	}
}

// chooseRoles finds the columns that say whose a row is, of when, and what its values are.
func (g *guess) chooseRoles() {
	spread := g.spread()
	g.pivoted = spread
	g.chooseSubject()
	if !spread && g.Words["date"] == "" {
		g.date()
	}
	g.findDeclared()
	label, value := g.Long()
	switch given := g.Words["indicator"]; {
	case given != "" || label != nil && (spread || value != nil || g.Words["value"] != ""):
		g.pivoted = spread || !strings.HasPrefix(given, "=")
		g.assign("indicator", label)
		if !spread {
			g.assign("value", value)
			g.say("value", question, "the column with the values"+among(g.Of(colkind.Number)))
		}
	case spread:
		g.say("indicator", question, "the indicator of the values: =ID, such as =close, or the column that names it")
	}
	if g.Words["report-type"] == "" {
		g.findTypes()
	}
	g.saySubject(spread)
}

// findTypes proposes the report types and their series. Numbers and flags are not translated, since
// the import would then reject a value that the sample lacks.
func (g *guess) findTypes() {
	types, span, quarter := g.ReportType(), g.Span(), g.Quarter()
	chosen := cmp.Or(types, span, quarter)
	g.assign("report-type", chosen)
	switch {
	case types != nil:
		g.series, _ = roles.Series(types.Values)
	case span != nil && span.IsAnnualFlag():
		for _, text := range slices.Compact(slices.Sorted(slices.Values(span.Values))) {
			if annual, err := strconv.ParseBool(text); err == nil {
				g.series = append(g.series, protocol.Span{Type: text, Months: map[bool]int{false: 3, true: 12}[annual]})
			}
		}
	case span != nil:
		for _, months := range []int{3, 6, 9, 12} {
			g.series = append(g.series, protocol.Span{Type: strconv.Itoa(months), Months: months})
		}
	case quarter != nil:
		g.series = g.QuarterSeries(quarter, "")
	}
	isOutside := func(r Row) bool { return len(g.series) > 0 && g.isReport(r) && !g.series.Has(r.field(chosen.Index)) }
	if at := slices.IndexFunc(g.rows, isOutside); at >= 0 {
		g.warnings = append(g.warnings, fmt.Sprintf("line %d has the report type %.40q, which is not part of the series; if it should be, add "+
			"it there, or move %s to [ignore] and delete report-type and series", g.rows[at].Line, g.rows[at].field(chosen.Index), chosen.Name))
	}
}

// spread reports whether the columns are named by dates.
func (g *guess) spread() bool {
	var dates []string
	for _, name := range g.header {
		if strings.ContainsAny(name, "0123456789") && (colkind.IsYear(name) || strings.Trim(name, "0123456789") != "" || colkind.IsDay(name)) &&
			(cells.ReadsAll("", []string{name}) || cells.DateLayouts([]string{name}) != nil) {
			dates = append(dates, name)
		}
	}
	if len(dates) < 2 || g.Words["date"] != "" || g.Named(colkind.Names("date"), colkind.Date, colkind.Year) != nil {
		return false
	}
	g.say("columns", string(dataset.NamesDates), fmt.Sprintf("%d of them, such as %s", len(dates), dates[0]))
	if !cells.ReadsAll("", dates) {
		g.layout(cells.DateLayouts(dates), dates[0])
	}
	for _, c := range g.Columns {
		c.Used = c.Used || slices.Contains(dates, c.Name)
	}
	return true
}

// layout says how dates are written. Of two layouts that read all of them none is chosen.
func (g *guess) layout(layouts []string, example string) {
	switch len(layouts) {
	case 0:
		g.say("date-layout", question, "dates such as "+example+" are written in several ways")
	case 1:
		g.say("date-layout", layouts[0], "")
	default:
		g.say("date-layout", question, example+" can be read as "+strings.Join(layouts, " and "))
	}
}

// date proposes the report dates.
func (g *guess) date() {
	g.ChooseDate()
	found, certain := g.Date, g.Date != nil && g.Questions == nil
	if g.DateParts != nil {
		g.reported = found
		g.say("date", roles.Join(g.DateParts, " + ", roles.NameOf), "")
		g.layout(found.Layouts, "")
		return
	}
	if !certain || found.Kind != colkind.Date && (found.Kind != colkind.Year || g.HasPartsOfYears()) {
		g.say("date", question, "the column with the end of the period, or =2023-12-31 for all rows"+among(g.Of(colkind.Date, colkind.Year)))
		return
	}
	found.Used, g.reported = true, found
	clock := g.Named([]string{"time"}, colkind.Text)
	if clock == nil {
		g.say("date", found.Name, "")
		if found.Layouts != nil {
			g.layout(found.Layouts, found.Values[0])
		}
		return
	}
	g.say("date", found.Name+" + "+clock.Name, "")
	g.say("date-layout", question, fmt.Sprintf("the layout of values such as %s %s, for example "+
		"DD/MM/YYYY hh:mm", found.Values[0], clock.Values[0]))
	clock.Used = true
}

// canonicalRoles gives the columns of a canonical file their roles, and finds the layout of dates.
func (g *guess) canonicalRoles() {
	g.Subject, g.Date = g.called("subject"), g.called("report_date")
	g.reported = g.Date
	if g.Date.Layouts != nil {
		g.layout(g.Date.Layouts, g.Date.Values[0])
	}
	for _, c := range g.Columns {
		c.Used = c.Used || slices.Contains([]string{"subject", "report_date", "declare_date", "report_type", "period", "year", "listing_date", "effective",
			dataset.DelistingDateColumn}, c.Name)
	}
	if c := g.called("declare_date"); c != nil && mayBeDates(c) && g.Words["declare-date"] == "" {
		g.Declared = append(g.Declared, c)
	}
	g.findDeclared()
}

// among names columns that may be meant.
func among(columns []*column) string {
	if len(columns) == 0 {
		return ""
	}
	return "; it may be " + roles.Join(columns, " or ", roles.NameOf)
}

// useKeys keeps the keys of a table that refers to others from becoming indicators. Its own key
// only numbers its rows, so that is no subject either.
func (g *guess) useKeys() {
	for _, c := range g.Columns {
		switch {
		case len(g.Keys.Foreign) == 0 || c.Kind == colkind.Date || colkind.Names("date").Has(c.Name):
		case slices.Contains(g.Keys.Foreign, c.Name):
			c.Foreign = true
			if c.Kind != colkind.Text {
				c.Kind = colkind.Code
			}
		case c.Name == g.Keys.Primary && (colkind.Plain(c.Name) == "id" || !colkind.Names("subject").Has(c.Name)):
			c.Kind = colkind.Label
		}
	}
}
