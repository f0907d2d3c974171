// Package detect looks at the first rows of a file and writes the mapping by which it can be
// imported. It chooses nothing where two readings fit: there the mapping has a question, which the
// user answers before it can be used.
package detect

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/detect/roles"
	"github.com/kamaitachi/kamaitachi/ingest/detect/vendors"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// MaxRows is the number of rows that are looked at.
const MaxRows = colkind.SampleRows

// Sample is the beginning of a file.
type Sample struct {
	Name  string
	Words map[string]string // what is known: as flags of the import command
	Rows  []Row
	// CSV says that the rows are lines of text, with as many fields as there are separators.
	CSV bool
	// AssumeUTC says that an import reads times without a zone as UTC, so that none must be given.
	AssumeUTC bool
	Keys      Keys
	// IsFile says that the rows are those of a regular file, whose name can be their subject.
	IsFile bool
	// Directory is set if the mapping is for all files of a directory.
	Directory *Directory
	// Cut says that the file continues, although the sample may have fewer than MaxRows rows.
	Cut bool
	// Open reads the sample as an import would, with the mapping and the table of the options.
	Open func(dataset.SourceOptions) (dataset.Source, error)
	// Scope says what Open reads, such as "the whole file".
	Scope string
}

// isPartial reports whether the file may have more rows.
func (s *Sample) isPartial() bool { return s.Cut || len(s.Rows) == MaxRows }

// Keys are what a database declares about the columns of a table.
type Keys struct {
	Primary string // "" = there is none of one column
	Foreign []string
}

// Row is a row of a sample.
type Row struct {
	Line   int64
	Fields []string
	Types  []cells.Type
}

// Read reads the first rows of a table.
func Read(t dataset.Table) (rows []Row) {
	var row dataset.Row
	for len(rows) < MaxRows && t.Next(&row) == nil {
		own := Row{Line: row.Line, Types: slices.Clone(row.Types)}
		for i, f := range row.Fields {
			text, err := cells.TypeAt(row.Types, i).Text(string(f))
			if err != nil && row.Types[i] != cells.Unusable {
				text = string(f)
			}
			own.Fields = append(own.Fields, strings.TrimSpace(text))
		}
		rows = append(rows, own)
	}
	return rows
}

// Mapping is a mapping as text, with what it takes the file for.
type Mapping struct {
	Text      string
	Questions []string // the keys that are open
	// IgnoredDates are the columns of dates that the mapping does not use.
	IgnoredDates []string
	Warnings     []string
	// Provisional is Text with its questions answered by stand-ins or deleted, so that it can be
	// tried on other files.
	Provisional string
}

// guess is what a file is taken for.
type guess struct {
	Sample
	roles.Table
	header   []string
	skip     []string
	rows     []Row // the reports
	lines    []vendors.Option
	reported *column // the report dates, or their years; nil = unknown
	// canonical says that the columns have the names of a canonical file.
	canonical bool
	// pivoted says that the columns, or the rows, name something else than indicators.
	pivoted bool
	// stacked is set if the header has two rows.
	stacked bool
	// list is set if the file only describes subjects.
	list       bool
	series     protocol.Series // of the report types
	attributes []vendors.Option
	tags       []*column // among the attributes
	warnings   []string
}

// Describe returns the mapping of a file. It ends with comments on what the mapping would store.
func Describe(s Sample) (*Mapping, error) {
	m, err := propose(s)
	if err != nil {
		return nil, err
	}
	newPreview(&s, m).write(m, s.Scope)
	return m, nil
}

// propose returns the mapping that the names and values of a sample suggest.
func propose(s Sample) (*Mapping, error) {
	g := &guess{Sample: s}
	g.Pairs = g.pairs
	if v := g.stackedVendor(); v != nil {
		return g.writeVendor(v)
	}
	if g.twoRows() {
		return g.write(), nil
	}
	if !g.findHeader() {
		return nil, fmt.Errorf("%w: it has no row with several columns", dataset.ErrHeader)
	}
	g.canonical = slices.Contains(g.header, "subject") && slices.Contains(g.header, "report_date")
	g.readColumns()
	if v := g.vendor(); v != nil {
		return g.writeVendor(v)
	}
	g.useGiven()
	g.useKeys()
	g.list = !g.canonical && g.isList()
	if g.list {
		g.findAttributes()
		return g.write(), nil
	}
	g.declareByRestatement()
	g.numbers()
	if g.canonical {
		g.canonicalRoles()
	} else {
		g.chooseRoles()
	}
	g.askZone()
	g.proposeSkipEmpty()
	return g.write(), nil
}

// say adds a word, unless it has no value, or was given or said before. A value of ? is a question.
func (g *guess) say(word, value, comment string) {
	if _, given := g.Words[word]; !given && value != "" && g.value(word) == "" {
		g.lines = append(g.lines, vendors.Option{Key: word, Value: value, Comment: comment})
	}
}

// question is the value of what the user must answer.
const question = "?"

// findHeader finds the row that names the columns, and what is no report around it.
func (g *guess) findHeader() bool {
	widths := map[int]int{}
	for _, r := range g.Rows {
		widths[len(filled(r.Fields))]++
	}
	width, most := 0, 0
	for w, n := range widths {
		if w > 1 && (n > most || n == most && w > width) {
			width, most = w, n
		}
	}
	at := slices.IndexFunc(g.Rows, func(r Row) bool {
		// The title of a sheet is repeated in all of its merged cells.
		return roles.Distinct(filled(r.Fields)) >= max(2, width*2/3) && !strings.HasPrefix(r.Fields[0], "sep=")
	})
	if at < 0 {
		return false
	}
	head := g.Rows[at]
	if head.Line > 1 && at > 0 {
		g.skip = append(g.skip, fmt.Sprint(head.Line-1))
	}
	if g.rows = g.Rows[at:]; g.nameColumns() {
		return true
	}
	g.header = head.Fields
	for len(g.header) > 1 && g.header[len(g.header)-1] == "" && !g.CSV {
		g.header = g.header[:len(g.header)-1]
	}
	g.rows = g.Rows[at+1:]
	if n := labelRows(g.rows); n > 0 {
		g.skip = append(g.skip, "units") // the import recognizes the label rows after the first
		g.rows = g.rows[n:]
	}
	g.rows = firstTable(g.header, g.rows)
	return true
}

// nameColumns sets the header of a file that has none, and reports whether it is such a file.
func (g *guess) nameColumns() bool {
	var texts [][]string
	width := 0
	for _, r := range g.rows[:min(len(g.rows), colkind.HeaderSample)] {
		texts, width = append(texts, r.Fields), max(width, len(r.Fields))
	}
	switch cell, certain := colkind.DataInHeader(texts, []int{firstFilled(texts[0])}); {
	case g.Words["header"] != "":
	case certain:
		g.say("header", dataset.NoHeader, "the first row is data; the names of the columns may replace none")
	case cell != "" && !slices.ContainsFunc(texts[0], isName) && !namesYears(texts[0]):
		g.warnings = append(g.warnings, fmt.Sprintf("%.60q in the header looks like data; if the file has no header, repeat -detect with "+
			"-header none", cell))
		fallthrough
	default:
		return false
	}
	if names := g.value("header"); names != dataset.NoHeader {
		for name := range strings.SplitSeq(names, ",") {
			g.header = append(g.header, strings.TrimSpace(name))
		}
		return true
	}
	if g.CSV {
		width = len(texts[0])
	}
	for i := range width {
		g.header = append(g.header, fmt.Sprintf("column %d", i+1))
	}
	return true
}

// isName reports whether a cell has the word of a column name, such as SECU_CODE or SECTOR.
func isName(text string) bool { return (&colkind.Column{Header: text}).HasTextName() }

// namesYears reports whether a row has a label and then several distinct years, as the header of a
// statement does. Its label recurs in further headers, like a subject in rows of data.
func namesYears(fields []string) bool {
	years := filled(fields[firstFilled(fields)+1:])
	return roles.Distinct(years) > 1 && !slices.ContainsFunc(years, func(text string) bool { return !colkind.IsYear(text) })
}

// labelRows returns how many rows after the header have titles or units instead of a report.
func labelRows(rows []Row) int {
	const maxLabels = 3
	for n := 1; n <= maxLabels && n < len(rows); n++ {
		if !slices.ContainsFunc(rows[:n], func(r Row) bool { return !isUnits(r, rows[n]) || hasMarkers(r, rows[n:]) }) {
			return n
		}
	}
	return 0
}

// hasMarkers reports whether a row has a word in place of a number that later rows have too. Such a
// word means no value, and is no unit.
func hasMarkers(r Row, later []Row) bool {
	for i, text := range r.Fields {
		if text != "" && strings.ContainsAny(later[0].field(i), "0123456789") &&
			slices.ContainsFunc(later, func(other Row) bool { return other.field(i) == text && !isUnits(other, later[0]) }) {
			return true
		}
	}
	return false
}

// twoRows reports whether the header has a row of indicators and a row of subjects, which together
// with the dates in the first column describe the whole file.
func (g *guess) twoRows() bool {
	if len(g.Rows) < 2 || len(g.Rows[0].Fields) == 0 || len(g.Rows[1].Fields) == 0 {
		return false
	}
	corner := firstFilled(g.Rows[0].Fields)
	order := dataset.Levels(g.Rows[0].field(corner), g.Rows[1].field(corner))
	if order != "" {
		g.say("columns", string(order), "the header has two rows")
		g.rows, g.stacked = g.Rows[2:], true
	}
	return order != ""
}

// filled returns the fields that are not empty.
func filled(fields []string) []string {
	return roles.Keep(fields, func(f string) bool { return f != "" })
}

// isUnits reports whether a row says the units of the columns: it has no digits where the next one
// has numbers. A row with several texts, and none above a number, only lacks those values.
func isUnits(first, next Row) bool {
	numbers, units := 0, 0
	for i, f := range next.Fields {
		if strings.ContainsAny(f, "0123456789") && i < len(first.Fields) {
			if strings.ContainsAny(first.Fields[i], "0123456789") || colkind.IsMissing(first.Fields[i]) && first.Fields[i] != "" {
				return false
			}
			numbers++
			units += len(filled(first.Fields[i : i+1]))
		}
	}
	return units > 0 || numbers > 0 && len(filled(first.Fields)) == 1
}
