package importer

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/internal/schema"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// create adds the columns that are new since the last call to the table, as indicators, and gives
// a new table its settings.
func (i *importer) create() error {
	if err := i.confirmDaily(); err != nil {
		return err
	}
	i.warnOfStrayKeys()
	i.badRow = 0
	if err := i.createIndicators(); err != nil {
		return err
	}
	return i.configure()
}

// warnOfStrayKeys names the new indicators that a bad row may have brought. The summary lists all
// new indicators, but an open pipe has none.
func (i *importer) warnOfStrayKeys() {
	if !i.live || i.badRow == 0 || i.o.OnWarning == nil || !dataset.HasKeys(i.src) {
		return
	}
	empty := slices.DeleteFunc(slices.Clone(i.src.Created()[i.put:]), func(id string) bool {
		at := slices.Index(i.src.Columns(), id)
		return slices.ContainsFunc(i.current.put.Reports, func(r protocol.Report) bool {
			return at < len(r.Values) && !math.IsNaN(r.Values[at])
		})
	})
	if len(empty) > 0 {
		i.o.OnWarning(fmt.Sprintf("the new indicators %q have no value so far: -create also adds the keys of bad rows, such as line %d; "+
			"omit -create once the table has its indicators", empty, i.badRow))
	}
}

func (i *importer) createIndicators() error {
	created := i.src.Created()
	if i.put == len(created) && i.about == nil {
		return nil
	}
	t, ids := protocol.Table{DefaultReportType: i.table.DefaultReportType}, created[i.put:]
	if i.table.Number == 0 && !i.exists { // it is new, and described by the mapping
		for _, s := range schema.Settings {
			if s.AtCreation {
				s.Copy(&t, &i.table)
				s.Copy(&i.configured, &i.table)
			}
		}
		t.Cadence = cmp.Or(t.Cadence, i.sum.Cadence)
		i.exists, i.configured.Cadence = true, t.Cadence
		if s := i.o.Survey; s.Found() && !slices.Contains(ids, s.Wanted) {
			i.borrowed = []string{s.Wanted}
			ids = slices.Concat(ids, i.borrowed)
		}
	}
	i.describe(&t)
	for _, id := range ids {
		if !named(t.Indicators, id) {
			t.Indicators = append(t.Indicators, cmp.Or(i.o.Indicators[id], i.o.Mapping.Indicator(id)))
		}
	}
	i.put = len(created)
	// Not every cluster supports the flags and formats, so each key has its own write.
	later := map[string][]protocol.Indicator{}
	for n := range t.Indicators {
		in := &t.Indicators[n]
		if in.Format != "" {
			later["format"] = append(later["format"], protocol.Indicator{ID: in.ID, Format: in.Format})
			in.Format = ""
		}
		if in.Shares {
			later["shares"] = append(later["shares"], *in)
		} else if in.PerShare && !in.UnitIsPerShare() || in.NotPerShare && in.UnitIsPerShare() {
			later["per_share"] = append(later["per_share"], *in)
		}
		in.PerShare, in.NotPerShare, in.Shares = false, false, false
	}
	if err := i.putTable(t); err != nil && i.o.DryRun {
		return err
	} else if err != nil {
		return fmt.Errorf("create %d indicators: %w", len(t.Indicators), err)
	}
	for _, key := range []string{"per_share", "shares", "format"} {
		if len(later[key]) == 0 {
			continue
		}
		if _, err := i.trySetting(key, protocol.Table{Indicators: later[key]}); err != nil {
			return err
		}
	}
	return nil
}

// putTable writes a change of the import's table, or in a dry run checks it.
func (i *importer) putTable(t protocol.Table) error {
	t.Name = i.table.Name
	w := &protocol.PutTables{Tables: []protocol.Table{t}}
	if i.o.DryRun {
		return i.o.Limits.checkTables(w)
	}
	return i.sink.PutTables(i.ctx, w)
}

// describe adds the indicators that are known beforehand, once. Those of the table stay as they
// are.
func (i *importer) describe(t *protocol.Table) {
	about := i.about
	if i.about = nil; about == nil {
		return
	}
	for _, in := range about.Indicators {
		if !named(i.o.Table.Indicators, in.ID) && (in.Code == "" || !named(i.o.Table.Indicators, in.Code)) {
			t.Indicators = append(t.Indicators, in)
		}
	}
}

// named reports whether one of the indicators has a name as its id or code.
func named(indicators []protocol.Indicator, name string) bool {
	return slices.ContainsFunc(indicators, func(in protocol.Indicator) bool { return in.ID == name || in.Code == name })
}
