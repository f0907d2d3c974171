package xlsx

import (
	"fmt"
	"slices"
	"strings"
)

// sheet is a sheet as the workbook lists it.
type sheet struct {
	name, part string
	hidden     bool
	chart      bool // it has no cells
}

// readSheets reads the list of sheets.
func (b *book) readSheets(p *parser, list element, links []relationship) {
	byID := map[string]relationship{}
	for _, link := range links {
		byID[link.id] = link
	}
	for e := range p.named(list, "sheet") {
		link, state := byID[e.attr("id")], e.attr("state")
		b.sheets = append(b.sheets, sheet{name: unescape(e.attr("name")), part: link.part,
			hidden: state == "hidden" || state == "veryHidden", chart: link.kind == "chartsheet" || link.kind == "dialogsheet"})
		if len(b.sheets) > maxSheets {
			p.fail(fmt.Errorf("it has more than %d sheets", maxSheets))
		}
	}
}

// choose returns the sheet with a name. The default is the first visible sheet with cells, or the
// only sheet.
func (b *book) choose(name string) (*sheet, error) {
	i := slices.IndexFunc(b.sheets, func(s sheet) bool {
		if name == "" {
			return !s.hidden && !s.chart || len(b.sheets) == 1
		}
		return s.name == name
	})
	switch {
	case len(b.sheets) == 0:
		return nil, fmt.Errorf("%w: it has no sheet", ErrDamaged)
	case i < 0 && name == "":
		return nil, fmt.Errorf("%w: no visible sheet has cells; select one with -sheet: %s", ErrSheet, listSheets(b.sheets))
	case i < 0:
		return nil, fmt.Errorf("%w %q; the sheets are %s", ErrSheet, name, listSheets(b.sheets))
	case b.sheets[i].chart:
		return nil, fmt.Errorf("%w: %q is a chart and has no cells; the sheets are %s", ErrSheet, b.sheets[i].name, listSheets(b.sheets))
	}
	return &b.sheets[i], nil
}

// listSheets names sheets for a message.
func listSheets(sheets []sheet) string {
	const maxListed = 20
	var names []string
	for _, s := range sheets[:min(len(sheets), maxListed)] {
		name := fmt.Sprintf("%.64q", s.name)
		switch {
		case s.chart:
			name += " (chart)"
		case s.hidden:
			name += " (hidden)"
		}
		names = append(names, name)
	}
	if len(sheets) > maxListed {
		names = append(names, fmt.Sprintf("and %d more", len(sheets)-maxListed))
	}
	return strings.Join(names, ", ")
}

// Note names the sheet that is read, or returns "" if the workbook has only one.
func (t *Table) Note() string {
	if len(t.book.sheets) == 1 {
		return ""
	}
	if t.o.Sheet != "" {
		return fmt.Sprintf("reading sheet %q", t.sheet.name)
	}
	others := slices.DeleteFunc(slices.Clone(t.book.sheets), func(s sheet) bool { return s == *t.sheet })
	return fmt.Sprintf("reading sheet %q; -sheet selects another: %s", t.sheet.name, listSheets(others))
}
