package detect

import (
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/detect/roles"
)

// firstTable returns the rows above a second header, without the copies of the first. The names in
// a header would make columns of numbers look like text, or be proposed as missing values.
func firstTable(header []string, rows []Row) []Row {
	rows = roles.Keep(rows, func(r Row) bool { return !slices.Equal(filled(r.Fields), filled(header)) })
	corner := firstFilled(header)
	last := int64(0) // This is the line of the latest row with a number.
	for i, r := range rows {
		names := filled(r.Fields)
		hasNumber := slices.ContainsFunc(names, new(cells.Numbers).IsNumber)
		isSetApart := last > 0 && r.Line > last+1 && i+1 < len(rows) && standsOverNumbers(r, rows[i+1])
		if last > 0 && len(names) > 1 && (r.field(corner) == header[corner] || isSetApart && !hasNumber) {
			return rows[:i]
		}
		if hasNumber {
			last = r.Line
		}
	}
	return rows
}

// standsOverNumbers reports whether a row has distinct texts above the numbers of the next row.
func standsOverNumbers(r, next Row) bool {
	var names []string
	for i, text := range next.Fields {
		if new(cells.Numbers).IsNumber(text) {
			names = append(names, r.field(i))
		}
	}
	return len(names) > 0 && roles.Distinct(filled(names)) == len(names) && !slices.ContainsFunc(names, colkind.IsMissing)
}

// firstFilled returns the first field that is not empty, or 0.
func firstFilled(fields []string) int {
	return max(0, slices.IndexFunc(fields, func(f string) bool { return f != "" }))
}

// ignoreTableBeside leaves out a table to the right of the first, after an empty column, unless
// both have the same first column. Its values would get the dates of the first table.
func (g *guess) ignoreTableBeside() {
	corner := firstFilled(g.header)
	for i := corner + 2; i < len(g.header); i++ {
		differs := func(r Row) bool { return r.field(i) != "" && r.field(i) != r.field(corner) }
		if g.header[i] != g.header[corner] || g.header[i-1] != "" || !slices.ContainsFunc(g.rows, differs) {
			continue
		}
		for _, c := range g.Columns[i:] {
			if c.Kind != colkind.Empty || c.Header != "" {
				c.Kind = colkind.Label
			}
		}
		g.warnings = append(g.warnings, fmt.Sprintf("column %d repeats %.40q, so a second table begins there, which the mapping ignores; "+
			"save each table as a file or sheet of its own", i+1, g.header[i]))
		return
	}
}
