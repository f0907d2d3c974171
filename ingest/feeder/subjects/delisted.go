package subjects

import (
	"cmp"
	"context"
	"maps"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Of several IDs that want one key, a company that trades gets it. A company counts as delisted
// once it has a delisting date, even a future one, so the choice does not depend on a clock.

// delistings says which IDs are delisted. The mutex of the Directory guards it.
type delistings struct {
	// rows has what the source has said since the feeder began, by ID. It is newer than stored,
	// because a subject is renamed before its attributes are written.
	rows map[string]bool
	// stored has the IDs whose subjects are delisted in the end. It is read only if IDs compete.
	stored map[string]bool
	// changed has the IDs whose entry in rows is new since the last Settle.
	changed map[string]bool
}

// NoteDelisted notes whether the row of an ID says that its company is delisted.
func (d *Directory) NoteDelisted(id string, delisted bool) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	if before, known := d.delisted.rows[id]; !known || before != delisted {
		id = strings.Clone(id)
		d.delisted.rows[id], d.delisted.changed[id] = delisted, true
	}
}

// byClaim orders IDs by their claim to a key: first those that trade, and then the highest.
func (d *Directory) byClaim(a, b string) int {
	weight := func(id string) int {
		if delisted, known := d.delisted.rows[id]; delisted || !known && d.delisted.stored[id] {
			return 1
		}
		return 0
	}
	return cmp.Or(weight(a)-weight(b), highestFirst(a, b))
}

// competing returns the IDs whose key another ID wants too, after some changes of the wanted keys.
func (d *Directory) competing(changes map[string]string) (ids []string) {
	wanted := maps.Clone(d.wanted)
	maps.Copy(wanted, changes)
	claims := make(map[string]int, len(wanted))
	for _, key := range wanted {
		claims[key]++
	}
	for id, key := range wanted {
		if key != "" && claims[key] > 1 {
			ids = append(ids, id)
		}
	}
	return ids
}

// delistingMovesKey reports whether a delisting or a relisting since the last Settle may give a key
// to another ID.
func (d *Directory) delistingMovesKey() bool {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	if len(d.delisted.changed) == 0 {
		return false
	}
	for _, id := range d.competing(nil) {
		if d.delisted.changed[id] {
			return true
		}
	}
	clear(d.delisted.changed)
	return false
}

// readDelistings reads the final status of the subjects, if IDs compete for a key.
func (d *Directory) readDelistings(ctx context.Context, changes map[string]string) error {
	stored := map[string]bool{}
	inTheEnd := sqldb.Subjects(func(ctx context.Context, q *protocol.ListSubjects, list *protocol.SubjectList) error {
		q.At = protocol.At(protocol.MaxTime)
		return d.list(ctx, q, list)
	})
	if len(d.competing(changes)) > 0 {
		err := inTheEnd.Each(ctx, func(s *protocol.Subject) {
			if strings.EqualFold(s.Status, protocol.StatusDelisted) {
				stored[d.ids[s.Key]] = true
			}
		})
		if err != nil {
			return err
		}
	}
	d.mutex.Lock()
	defer d.mutex.Unlock()
	d.delisted.stored = stored
	return nil
}
