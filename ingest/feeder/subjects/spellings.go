package subjects

import (
	"cmp"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
)

// spellings finds the ID that a reference means although it is printed differently, as 7 and 000007
// are. An ID that has the same text as the reference has precedence, so the IDs that the feed of
// subjects returns always stay distinct.
type spellings struct {
	equality sqldb.Equality
	byFold   map[string]string
}

func newSpellings(e sqldb.Equality) spellings { return spellings{e, map[string]string{}} }

func (s spellings) add(id string) { s.byFold[s.equality.Fold(id)] = id }

func (s spellings) remove(id string) { delete(s.byFold, s.equality.Fold(id)) }

// find returns the ID that equals a reference; "" = there is none.
func (s spellings) find(reference string) string { return s.byFold[s.equality.Fold(reference)] }

// Key returns the subject of an ID in any spelling.
func (d *Directory) Key(id string) string {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	if key, ok := d.keys[id]; ok {
		return key
	}
	if known := d.known.find(id); known != "" {
		return d.keys[known]
	}
	if d.strays.find(id) == "" {
		d.strays.add(strings.Clone(id))
		select {
		case d.unknown <- struct{}{}:
		default:
		}
	}
	return d.keyIn(nil, d.strays.find(id))
}

// Spelling returns an ID as its subject spells it. An unknown ID stays as it is.
func (d *Directory) Spelling(id string) string {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	if _, exact := d.keys[id]; exact {
		return id
	}
	return cmp.Or(d.known.find(id), id)
}

// Unknown receives after Key has met unknown IDs. Each ID counts once.
func (d *Directory) Unknown() <-chan struct{} { return d.unknown }

// Equality returns how the IDs are compared, as of the last Load.
func (d *Directory) Equality() sqldb.Equality {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	return d.known.equality
}

// Misfiled reports whether Load has found FEED~ID for another spelling of a known ID. Release 0.3.0
// stored the rows with that spelling there.
func (d *Directory) Misfiled() bool { return d.misfiled.Load() }

// respell gives a new ID the subject of its other spelling, unless the source has both spellings.
// read has the rows that were just read.
func (d *Directory) respell(id string, read map[string]string) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	old := d.known.find(id)
	if read[id] == "" || d.keys[id] != "" || old == "" || read[old] != "" || d.wanted[old] != "" && d.wanted[old] != read[id] {
		return
	}
	d.keys[id], d.ids[d.keys[old]] = d.keys[old], id
	d.known.add(id)
	delete(d.keys, old)
	delete(d.wanted, old)
}
