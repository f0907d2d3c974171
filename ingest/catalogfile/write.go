package catalogfile

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/byname"
	"github.com/kamaitachi/kamaitachi/internal/schema"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// write returns the write that makes a catalog match the file. It repeats unchanged definitions, so
// that two files which are applied at the same time cannot leave a mixture of their versions.
func (f *File) write(catalog []*protocol.Table, o Options) (*protocol.PutTables, error) {
	tables := slices.Clone(f.tables)
	for i := range tables {
		t := &tables[i]
		stored := cmp.Or(byname.Find(catalog, t.Name), &protocol.Table{DefaultReportType: t.DefaultReportType})
		if err := cmp.Or(f.fitSettings(t, stored), f.fitIndicators(t, stored)); err != nil {
			return nil, fmt.Errorf("table %q: %w", t.Name, err)
		}
	}
	// Deletions come first, to make room within the limits of a table.
	return &protocol.PutTables{Tables: byname.Adopt(append(f.deletions(catalog, o), tables...), catalog)}, nil
}

// fit completes one setting of an indicator in a write. none is the value that resets the setting.
// A needless reset is dropped, because a cluster rejects it while a node is too old to know the
// setting.
func fit[T comparable](written *T, stored, none T, exact bool) {
	var unchanged T
	if exact && *written == unchanged {
		*written = none
	}
	if *written == none && stored == unchanged {
		*written = unchanged
	}
}

func (f *File) fitSettings(t, stored *protocol.Table) error {
	if t.DefaultReportType != "" && t.DefaultReportType != stored.DefaultReportType {
		return fmt.Errorf("default_report_type is %q and cannot be changed; remove the key from the file", stored.DefaultReportType)
	}
	for _, s := range schema.Settings {
		if f.exact && !s.Final && !s.IsSet(t) {
			s.Reset(t)
		}
		if s.Of(t).Text() == s.Default() && !s.IsSet(stored) { // The reset is needless; see fit.
			s.Omit(t)
		}
	}
	fitCalendars(t, stored, f.exact)
	if t.Keep == stored.Keep { // repeating it could shorten a retention that was just extended
		t.Keep = ""
	}
	return nil
}

func (f *File) fitIndicators(t, stored *protocol.Table) error {
	byID := map[string]protocol.Indicator{}
	for _, in := range stored.Indicators {
		byID[in.ID] = in
	}
	t.Indicators = slices.Clone(t.Indicators)
	for i := range t.Indicators {
		in := &t.Indicators[i]
		old, exists := byID[in.ID]
		if !exists {
			old.PerShare = in.UnitIsPerShare()
		} else if in.Code != "" && in.Code != old.Code {
			return fmt.Errorf("indicator %q: code is %q and cannot be changed; remove the key from the file", in.ID, old.Code)
		}
		fit(&in.Kind, old.Kind, protocol.MeasureNone, f.exact)
		fit(&in.NotPerShare, old.PerShare, true, f.exact && !in.PerShare)
		fit(&in.NotShares, old.Shares, true, f.exact && !in.Shares)
		if f.exact {
			in.Set = protocol.SetTitle | protocol.SetUnit | protocol.SetFormat
		}
	}
	return nil
}

// lists reports whether the file has a table.
func (f *File) lists(table string) bool {
	return slices.ContainsFunc(f.tables, func(t protocol.Table) bool { return t.Name == table })
}

// unlisted returns the tables that have formulas or saved screens, and that the file lacks.
func (f *File) unlisted(catalog []*protocol.Table) (names []string) {
	for _, t := range catalog {
		if len(t.Formulas)+len(t.Screens) > 0 && !f.lists(t.Name) {
			names = append(names, t.Name)
		}
	}
	return names
}

// deletions removes the screens that the file moves to another table, and what Options.Prune asks
// for.
func (f *File) deletions(catalog []*protocol.Table, o Options) (tables []protocol.Table) {
	formulas, screenTables := map[[2]string]bool{}, map[string]string{}
	for _, t := range f.tables {
		for _, formula := range t.Formulas {
			formulas[[2]string{t.Name, formula.ID}] = true
		}
		for i := range t.Screens {
			screenTables[t.Screens[i].Name] = t.Name
		}
	}
	for _, stored := range catalog {
		t := protocol.Table{Name: stored.Name}
		prune := o.Prune && (o.Yes || f.lists(t.Name))
		for _, formula := range stored.Formulas {
			if prune && !formulas[[2]string{t.Name, formula.ID}] {
				t.Formulas = append(t.Formulas, protocol.Formula{ID: formula.ID, Delete: true})
			}
		}
		for i := range stored.Screens {
			name := stored.Screens[i].Name
			if table, listed := screenTables[name]; table != t.Name && (listed || prune) {
				t.Screens = append(t.Screens, protocol.SavedScreen{Name: name, Delete: true})
			}
		}
		if t.Defines() {
			tables = append(tables, t)
		}
	}
	return tables
}
