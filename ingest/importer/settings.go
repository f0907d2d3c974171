package importer

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/kamaitachi/kamaitachi/internal/schema"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Planned returns the table of an import with the settings that it has or gets: a new table takes
// from about, which may be nil, what t does not say.
func Planned(t protocol.Table, about *protocol.Table) protocol.Table {
	if t.Number != 0 || about == nil {
		return t
	}
	t.DefaultReportType = cmp.Or(t.DefaultReportType, about.DefaultReportType)
	for _, s := range schema.Settings {
		if !s.IsSet(&t) {
			s.Copy(&t, about)
		}
	}
	if len(t.Calendars) == 0 {
		t.Calendars = about.Calendars
	}
	return t
}

// planned is Planned with the default of MergesAmendments.
func (o *Options) planned() protocol.Table {
	t := Planned(o.Table, o.About)
	if o.MergesAmendments && t.Number == 0 && o.About == nil {
		t.Amendments = cmp.Or(t.Amendments, protocol.AmendmentsMerge)
	}
	return t
}

// preferTypes gives an existing table the default report types that the rows have shown it to need.
func (i *importer) preferTypes() error {
	if i.sum.PreferredTypes == nil || i.typed {
		return nil
	}
	i.typed = true
	_, err := i.trySetting("report_types", protocol.Table{ReportTypes: i.sum.PreferredTypes})
	return err
}

// configure writes the settings of a table that the import has created, as far as the rows have
// shown them since the last call.
func (i *importer) configure() error {
	if i.table.Number != 0 {
		return i.preferTypes()
	}
	if !i.exists {
		return nil
	}
	want, have := &i.table, &i.configured
	if cadence := cmp.Or(want.Cadence, i.sum.Cadence); cadence != have.Cadence {
		if err := i.putTable(protocol.Table{Cadence: cadence}); err != nil {
			return fmt.Errorf("set the cadence: %w", err)
		}
		have.Cadence = cadence
	}
	isFirstCall := have.Name == ""
	have.Name = want.Name
	for _, s := range schema.Settings {
		due := isFirstCall && !s.AtCreation
		if s.Key == "report_types" { // They would hide every report unless a row has one of them.
			due = !i.typed && (i.sum.Listed > 0 || i.o.Survey != nil && i.o.Survey.listed)
			i.typed = i.typed || due
		}
		if !due || !s.IsSet(want) {
			continue
		}
		var change protocol.Table
		s.Copy(&change, want)
		set, err := i.trySetting(s.Key, change)
		if err != nil {
			return err
		}
		if set {
			s.Copy(have, want)
		}
	}
	if !isFirstCall || len(want.Calendars) == 0 {
		return nil
	}
	_, err := i.trySetting("calendars", protocol.Table{Calendars: want.Calendars})
	return err
}

// trySetting writes the setting with a key. The rows are worth importing without it, so a cluster
// that lacks what it refers to is only noted.
func (i *importer) trySetting(key string, t protocol.Table) (set bool, err error) {
	if i.o.DryRun {
		return true, nil
	}
	err = i.putTable(t)
	if errors.Is(err, protocol.ErrNotFound) || errors.Is(err, protocol.ErrUnknownIndicator) {
		i.sum.Unset = append(i.sum.Unset, fmt.Sprintf("%s: %v", key, err))
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("set %s: %w", key, err)
	}
	return true, nil
}
