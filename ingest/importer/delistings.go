package importer

import (
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// delistings collects the delisting dates of a source. A subject has one such date, which all its
// rows decide together, so the dates are written after the rows.
type delistings struct {
	days    map[string]int64 // It has the latest day of each subject, or dataset.NotDelisted.
	pending []string         // The days of these subjects are not written yet.
	// withdraw takes the updates that remove outdated delistings. If it is nil, they are written
	// like other updates.
	withdraw func(protocol.SubjectUpdate)
}

// note takes the delisting date of a row. The latest date wins, and no date wins over all, because
// a list has two rows for a ticker that was reused. Beside figures an empty cell says nothing,
// since many sources give the date only in a stock's last row.
func (d *delistings) note(rec *dataset.Record) {
	day := rec.Delisted.Seconds
	if day == dataset.NotDelisted && (!rec.NoReport || rec.Empty || rec.Attributes.Effective.Given) {
		return
	}
	if before, known := d.days[rec.Report.Subject]; known && before >= day {
		return
	}
	if d.days == nil {
		d.days = map[string]int64{}
	}
	key := strings.Clone(rec.Report.Subject)
	d.days[key], d.pending = day, append(d.pending, key)
}

// addDelistings adds the pending delistings to the current batch, after the updates that remove
// those which the destination has for other days.
func (i *importer) addDelistings() error {
	d := &i.delistings
	keys := slices.Compact(slices.Sorted(slices.Values(d.pending)))
	d.pending = nil
	outdated, err := i.outdatedDelistings(keys)
	if err != nil {
		return err
	}
	for _, key := range keys {
		updates := outdated[key]
		if d.withdraw != nil {
			for _, u := range updates {
				d.withdraw(u)
			}
			updates = nil
		}
		if day := d.days[key]; day != dataset.NotDelisted {
			updates = append(updates, dataset.Delisting(key, day))
		}
		for n := range updates {
			i.current.ordered = true
			i.current.addSubject(&updates[n])
			i.attributes.add(&updates[n])
		}
		if i.current.full(&i.o) {
			if err := i.flushRead(); err != nil {
				return err
			}
		}
	}
	return nil
}

// outdatedDelistings returns, for some sorted subjects, the updates that remove a stored delisting
// which the source has moved or withdrawn. An earlier delisting stays if a later version has ended
// it, since that is history which a single date cannot contradict.
func (i *importer) outdatedDelistings(keys []string) (map[string][]protocol.SubjectUpdate, error) {
	if i.judge == nil || i.judge.Keys.Subjects == nil {
		return nil, nil
	}
	updates := map[string][]protocol.SubjectUpdate{}
	q := protocol.ListSubjects{At: protocol.At(protocol.MinTime), History: true}
	err := i.judge.Keys.Subjects.EachOf(i.ctx, q, keys, func(s *protocol.Subject, versions []protocol.SubjectVersion) {
		for _, v := range slices.Backward(versions) {
			if v.Set&protocol.FieldStatus == 0 || !v.Effective.Given || v.Effective.Seconds == i.delistings.days[s.Key] {
				continue
			}
			if v.Status != protocol.StatusDelisted {
				break
			}
			rest := updateOf(&v)
			updates[s.Key] = append(updates[s.Key], rest.Cleared())
			if rest.Set, rest.Status = rest.Set&^protocol.FieldStatus, ""; rest.Set != 0 {
				updates[s.Key] = append(updates[s.Key], rest)
			}
		}
	})
	return updates, err
}

// updateOf returns the update that writes a stored version.
func updateOf(v *protocol.SubjectVersion) protocol.SubjectUpdate {
	return protocol.SubjectUpdate{Set: v.Set, Effective: v.Effective, Subject: protocol.Subject{Key: v.Subject, Name: v.Name, Status: v.Status,
		Category: v.Category, Topics: v.Topics, Tags: v.Tags, FiscalYearEnd: v.FiscalYearEnd}}
}
