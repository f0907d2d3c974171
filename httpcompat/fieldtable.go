package httpcompat

import (
	"maps"
	"strings"
)

// fieldSet maps the fields of a kind of body to their readers. Other fields are skipped.
type fieldSet map[string]func(*body, *reader)

// fieldTable finds the readers of a fieldSet. A name's length and outer bytes lead to it. The
// map took 1.3 % of a node's time for rankings.
type fieldTable struct {
	fieldSet
	places [fieldPlaces]struct { // with linear probing
		name string
		read func(*body, *reader) // nil = the place is empty
	}
}

// fieldPlaces is the size of a fieldTable, which must be more than it has fields.
const fieldPlaces = 128

// union returns the table of the fields of all sets.
func union(sets ...fieldSet) *fieldTable {
	t := &fieldTable{fieldSet: fieldSet{}}
	for _, set := range sets {
		maps.Copy(t.fieldSet, set)
	}
	for name, read := range t.fieldSet {
		i := t.placeOf(name)
		t.places[i].name, t.places[i].read = name, read
	}
	return t
}

// placeOf returns the place that has a name, or else the empty one that it would get.
func (f *fieldTable) placeOf(name string) uint {
	i := uint(len(name))
	if name != "" {
		i += 5*uint(name[0]) + 9*uint(name[len(name)-1])
	}
	for f.places[i%fieldPlaces].name != name && f.places[i%fieldPlaces].read != nil {
		i++
	}
	return i % fieldPlaces
}

// find returns the reader of a field, with its case ignored as encoding/json does; nil = the field
// is unknown.
func (f *fieldTable) find(field string) func(*body, *reader) {
	if read := f.places[f.placeOf(field)].read; read != nil {
		return read
	}
	for name, read := range f.fieldSet {
		if strings.EqualFold(name, field) {
			return read
		}
	}
	return nil
}
