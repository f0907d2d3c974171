package dataset

import (
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
)

// learn settles the spellings that a single cell leaves open and the first rows decide.
func (a *Assembler) learn(rows []Row) error {
	rows = slices.DeleteFunc(slices.Clone(rows), func(r Row) bool { return a.isFooter(r.Fields) })
	values := a.textsIn(rows, a.valueFields())
	if evidence, taken := a.numbers.LearnFromIgnored(values, a.ignoredColumns(rows)); taken {
		a.guess(guessDecimal, evidence)
	} else if evidence != "" {
		a.guess(guessPoint, evidence)
	}
	a.numbers.Learn(values)
	order, _ := cells.LearnLayout(a.textsIn(rows, a.fieldsOf(kindReportDate, kindDeclareDate)))
	for i, actions := range a.actions {
		layout := order
		if i >= a.width {
			layout = joinedLayout(a.joined[i-a.width].name)
		}
		for _, act := range actions {
			if layout == "" || act.kind != kindReportDate && act.kind != kindDeclareDate {
				continue
			}
			if err := act.layout.Prefer(layout); err != nil {
				return err
			}
		}
	}
	return nil
}

// ignoredColumns returns the text cells of each column that has no use.
func (a *Assembler) ignoredColumns(rows []Row) (columns [][]string) {
	used := make([]bool, a.width)
	for _, i := range slices.Concat(a.valueFields(), a.fieldsOf(kindSubject, kindReportDate, kindDeclareDate)) {
		used[i] = true
	}
	for i, actions := range a.actions[:a.width] {
		if !used[i] && !slices.ContainsFunc(actions, func(act *action) bool { return act.kind != kindIgnore }) {
			columns = append(columns, a.textsIn(rows, []int{i}))
		}
	}
	return columns
}

// textsIn returns the text cells of some fields.
func (a *Assembler) textsIn(rows []Row, fields []int) (texts []string) {
	for r := range rows {
		for _, i := range fields {
			if text := rows[r].text(i); text != "" && cells.TypeAt(rows[r].Types, i) == cells.Text && !slices.Contains(a.nulls, text) {
				texts = append(texts, text)
			}
		}
	}
	return texts
}

// dateParts are the layout elements of columns that hold a part of a date, by folded name.
var dateParts = map[string]string{
	"year": "YYYY", "yr": "YYYY", "年": "YYYY", "年份": "YYYY", "年度": "YYYY",
	"quarter": "Q", "qtr": "Q", "q": "Q", "季度": "Q",
	"month": "M", "月": "M", "月份": "M", "day": "D", "日": "D",
}

// joinedLayout returns the layout that the names of joined columns imply, such as YYYY Q for "year
// + quarter"; "" if they imply none.
func joinedLayout(name string) string {
	parts := strings.Split(name, " + ")
	for i, part := range parts {
		if parts[i] = dateParts[folded(part)]; parts[i] == "" {
			return ""
		}
	}
	layout := strings.Join(parts, " ")
	if _, err := cells.ParseLayout(layout, cells.Clock{}); err != nil {
		return ""
	}
	return layout
}

// datePartsIn returns a hint if a header has the parts of a date in separate columns.
func datePartsIn(header []string) string {
	parts := slices.DeleteFunc(slices.Clone(header), func(name string) bool { return dateParts[folded(name)] == "" })
	if name := strings.Join(parts, " + "); len(parts) > 1 && joinedLayout(name) != "" {
		return "; -date " + shellword.Quote(name) + " joins these columns"
	}
	return ""
}
