package detect

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/data/dataset"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/cells"
)

// Names that columns of a role usually have, in small letters and without signs; the first that a
// file has counts.
var (
	subjectNames = []string{"subject", "tscode", "secucode", "ticker", "symbol", "subjectkey", "countrycode", "countryiso3code", "iso3", "isin", "cik", "股票代码",
		"证券代码", "公司代码", "代码", "stkcd", "permno", "gvkey", "stockcode", "companycode", "code", "stock", "country", "entity", "id"}
	dateNames = []string{"reportdate", "enddate", "periodend", "periodenddate", "fiscaldateending", "datadate", "accper", "statdate", "报告期", "报告日",
		"报告日期", "截止日期", "observationdate", "tradedate", "日期", "date", "day", "period", "time",
		"fiscalyear", "year", "年份", "年度", "年"}
	nameNames  = []string{"name", "companyname", "company", "股票简称", "证券简称", "securitynameabbr", "countryname", "名称"}
	labelNames = []string{"indicator", "indicatorcode", "indicatorid", "variable", "metric", "concept", "item", "measure", "series", "指标", "项目", "indicatorname"}
	valueNames = []string{"value", "val", "obsvalue", "amount", "数值", "值"}
)

// plain returns a name in small letters, without spaces and signs.
func plain(name string) string {
	return strings.Map(func(r rune) rune {
		if strings.ContainsRune(" _-./()#", r) {
			return -1
		}
		return r
	}, strings.ToLower(name))
}

// named returns the unused column of one of some kinds that has the first of some names; nil = none
// has.
func (g *guess) named(names []string, kinds ...kind) *column {
	for _, name := range names {
		for i := range g.columns {
			if c := &g.columns[i]; !c.used && plain(c.name) == name && slices.Contains(kinds, c.kind) {
				return c
			}
		}
	}
	return nil
}

// all returns the unused columns of some kinds that have one of some names.
func (g *guess) all(names []string, kinds ...kind) (found []*column) {
	for i := range g.columns {
		if c := &g.columns[i]; !c.used && slices.Contains(names, plain(c.name)) && slices.Contains(kinds, c.kind) {
			found = append(found, c)
		}
	}
	return found
}

// of returns the unused columns of a kind.
func (g *guess) of(k kind) (found []*column) {
	for i := range g.columns {
		if c := &g.columns[i]; !c.used && c.kind == k {
			found = append(found, c)
		}
	}
	return found
}

// roles finds the columns that say whose a row is, of when, and what its values are.
func (g *guess) roles() {
	spread := g.spread()
	g.pivoted = spread
	g.findDeclared()
	if !spread && g.Words["date"] == "" {
		g.date()
	}
	label := g.named(labelNames, kindText)
	value := g.named(valueNames, kindNumber)
	if given := g.Words["indicator"]; given != "" {
		g.pivoted = spread || given[0] != '='
		if !spread && value != nil && g.Words["value"] == "" {
			value.used = true
			g.say("value", value.name, "")
		} else if !spread {
			g.say("value", question, "the column with the values"+among(g.of(kindNumber)))
		}
	} else if label != nil && (spread || value != nil || g.Words["value"] != "") {
		label.used, g.pivoted = true, true
		g.say("indicator", label.name, "")
		if !spread && g.Words["value"] == "" {
			value.used = true
			g.say("value", value.name, "")
		}
	} else if spread {
		g.say("indicator", question, "the indicator of the values: =ID, such as =close, or the column that names it")
	}
	if reports := g.named([]string{"reporttype", "typrep"}, kindText, kindNumber, kindLabel); reports != nil {
		reports.used = true
		g.say("report-type", reports.name, "")
	}
	g.subject(spread)
}

// spread reports whether the columns are named by dates.
func (g *guess) spread() bool {
	var dates []string
	for _, name := range g.header {
		if strings.ContainsAny(name, "0123456789") && (isYear(name) || strings.Trim(name, "0123456789") != "" || isDay(name)) &&
			(cells.ReadsAll("", []string{name}) || cells.DateLayouts([]string{name}) != nil) {
			dates = append(dates, name)
		}
	}
	if len(dates) < 2 || g.Words["date"] != "" || g.named(dateNames, kindDate, kindYear) != nil {
		return false
	}
	g.say("columns", string(dataset.NamesDates), fmt.Sprintf("%d of them, such as %s", len(dates), dates[0]))
	if !cells.ReadsAll("", dates) {
		g.layout(cells.DateLayouts(dates), dates[0])
	}
	for i := range g.columns {
		if slices.Contains(dates, g.columns[i].name) {
			g.columns[i].used = true
		}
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

// date finds the column with the report dates.
func (g *guess) date() {
	found := g.named(dateNames, kindDate, kindYear)
	if len(g.all(dateNames, kindDate)) > 1 {
		found = nil
	}
	switch dates := g.of(kindDate); {
	case found == nil && len(dates) == 1: // the only one
		found = dates[0]
	case found != nil && found.kind == kindYear && len(dates) > 0: // a day may be the end of that year, or another event
		found = nil
	}
	if found == nil {
		g.say("date", question, "the column with the end of the period, or =2023-12-31 for all rows"+among(append(g.of(kindDate), g.of(kindYear)...)))
		return
	}
	if found.used, g.reported = true, found; found.kind == kindYear && g.yearAndPeriod(found) {
		return
	}
	clock := g.named([]string{"time"}, kindText, kindDate)
	if clock == nil || found.name == clock.name {
		g.say("date", found.name, "")
		if found.layouts != nil {
			g.layout(found.layouts, found.all[0])
		}
		return
	}
	g.say("date", found.name+" + "+clock.name, "")
	g.say("date-layout", question, fmt.Sprintf("the layout of values such as %s %s, for example "+
		"DD/MM/YYYY hh:mm", found.all[0], clock.all[0]))
	clock.used = true
}

// dates says how the dates of a canonical file are written, if they have no form of their own.
func (g *guess) dates() {
	g.findDeclared()
	for i := range g.columns {
		switch c := &g.columns[i]; c.name {
		case "report_date":
			if c.used, g.reported = true, c; c.layouts != nil {
				g.layout(c.layouts, c.all[0])
			}
		case "subject", "declare_date", "report_type", "period", "year", "listing_date", "effective":
			c.used = true
		}
	}
}

// among names columns that may be meant.
func among(columns []*column) string {
	var names []string
	for _, c := range columns {
		names = append(names, c.name)
	}
	if names == nil {
		return ""
	}
	return "; it may be " + strings.Join(names, " or ")
}

// subject finds the column with the subjects.
func (g *guess) subject(spread bool) {
	if g.Words["subject"] != "" {
		return
	}
	found := g.named(subjectNames, kindText, kindNumber, kindCode)
	texts := slices.DeleteFunc(append(g.of(kindCode), g.of(kindText)...), (*column).isDates)
	if several := g.all(subjectNames, kindText, kindNumber, kindCode); len(several) > 1 {
		found, texts = nil, several
	}
	if found == nil && len(g.all(subjectNames, kindText, kindNumber, kindCode)) == 0 && len(g.foreignKeys()) > 0 {
		texts = g.foreignKeys()
	}
	if found == nil && len(texts) == 1 {
		found = texts[0]
	}
	switch {
	case found != nil:
		found.used = true
		g.say("subject", found.name, "")
		if slices.ContainsFunc(found.all, func(text string) bool { return strings.Contains(text, ",") }) {
			g.say("comma", ".", "replaces the commas in subjects, which cannot contain any")
		}
	case len(texts) > 1:
		g.say("subject", question, "the column with the subject of each row, or =ID for all rows"+among(texts))
	case spread:
		g.say("subject", question, "the subject of all rows: =ID")
	default:
		g.say("subject", question, "the subject of all rows: =ID. If the column names are subjects, delete this line and add: columns = "+
			"subjects and indicator = =close")
	}
}

// useKeys keeps the keys of a table that refers to others from becoming indicators. Its own key
// only numbers its rows, so that is no subject either.
func (g *guess) useKeys() {
	for i := range g.columns {
		switch c := &g.columns[i]; {
		case len(g.Keys.Foreign) == 0 || c.kind == kindDate || slices.Contains(dateNames, plain(c.name)):
		case slices.Contains(g.Keys.Foreign, c.name):
			if c.kind != kindText {
				c.kind = kindCode
			}
		case c.name == g.Keys.Primary && (plain(c.name) == "id" || !slices.Contains(subjectNames, plain(c.name))):
			c.kind = kindLabel
		}
	}
}

// foreignKeys returns the unused columns that refer to other tables.
func (g *guess) foreignKeys() []*column {
	return slices.DeleteFunc(append(g.of(kindCode), g.of(kindText)...), func(c *column) bool { return !slices.Contains(g.Keys.Foreign, c.name) })
}
