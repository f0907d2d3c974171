// Package byname moves table definitions between clusters. Numbers depend on the order in which a
// cluster created its tables, so only names identify a table or an indicator in another cluster.
package byname

import (
	"slices"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func numberText(n uint32) string { return strconv.FormatUint(uint64(n), 10) }

// Portable returns copies of a catalog's tables whose expressions and splits refer to tables only
// by name. Adopt makes them fit for a write.
func Portable(catalog []*protocol.Table) []*protocol.Table {
	r := renames{tables: map[string]string{}}
	for _, t := range catalog {
		r.tables[numberText(t.Number)] = t.Name
	}
	copies := make([]*protocol.Table, len(catalog))
	for i, t := range catalog {
		copies[i] = new(*t)
		r.apply(copies[i])
	}
	return copies
}

// Renamed returns the description of a table under another name. Its references to itself follow
// it. The exception is a setting splits whose indicator the description lacks, as in an export of
// some columns: only the original table has those ratios. t may be nil, and is not modified.
func Renamed(t *protocol.Table, name string) *protocol.Table {
	if t == nil || t.Name == "" || t.Name == name {
		return t
	}
	renamed := *t
	renamed.Name = name
	r := renames{moved: map[string]string{t.Name: name}}
	r.apply(&renamed)
	id, isOwn := strings.CutPrefix(t.Splits, t.Name+".")
	if isOwn && slices.Contains(t.IDs(), id) {
		renamed.Splits = name + "." + id
	}
	return &renamed
}

// Adopt returns the tables of a write, changed to fit a catalog. An existing table or indicator
// keeps its number or code. A new table whose number is taken gets the next free one, and a new
// indicator whose numeric code is taken gets none. References keep the meaning that they have in
// the list. Only tables with a number are assumed to come from another cluster.
func Adopt(list []protocol.Table, catalog []*protocol.Table) []protocol.Table {
	list = slices.Clone(list)
	numbers := assignNumbers(list, catalog)
	r := renames{tables: map[string]string{}, names: map[string]string{}, indicators: map[[2]string]string{}}
	for i := range list {
		t := &list[i]
		if t.Number == 0 {
			continue
		}
		r.names[numberText(t.Number)] = t.Name
		if t.Number != numbers[t.Name] {
			r.tables[numberText(t.Number)] = t.Name
			t.Number = numbers[t.Name]
		}
		if stored := Find(catalog, t.Name); stored != nil {
			r.adoptCodes(t, stored)
		}
	}
	for i := range list {
		r.apply(&list[i])
		numberSplits(&list[i], list, catalog, numbers)
	}
	return list
}

// StoredSplits returns a setting splits as a node stores it: a table of the catalog whose name has
// a dot is replaced by its number.
func StoredSplits(catalog []*protocol.Table, setting string) string {
	return Adopt([]protocol.Table{{Splits: setting}}, catalog)[0].Splits
}

// Find returns the table with a name, or nil.
func Find(catalog []*protocol.Table, name string) *protocol.Table {
	if at := slices.IndexFunc(catalog, func(t *protocol.Table) bool { return t.Name == name }); at >= 0 {
		return catalog[at]
	}
	return nil
}

// assignNumbers returns the number that each table will have after the write, by name.
func assignNumbers(list []protocol.Table, catalog []*protocol.Table) map[string]uint32 {
	numbers, taken, highest := map[string]uint32{}, map[uint32]bool{0: true}, uint32(0)
	add := func(name string, number uint32) {
		if numbers[name] != 0 {
			return
		}
		if taken[number] {
			number = highest + 1
		}
		numbers[name], taken[number], highest = number, true, max(highest, number)
	}
	for _, t := range catalog {
		add(t.Name, t.Number)
	}
	for i := range list {
		add(list[i].Name, list[i].Number)
	}
	return numbers
}

// adoptCodes drops the numeric codes that will not name the same indicator in the stored table.
func (r *renames) adoptCodes(t, stored *protocol.Table) {
	owners := map[string]string{}
	for _, in := range stored.Indicators {
		owners[in.ID], owners[in.Code] = in.ID, in.ID
	}
	t.Indicators = slices.Clone(t.Indicators)
	for i := range t.Indicators {
		in := &t.Indicators[i]
		numeric := in.Code != "" && strings.Trim(in.Code, "0123456789") == ""
		if owner := owners[in.Code]; numeric && owner != in.ID && (owner != "" || owners[in.ID] == in.ID) {
			r.indicators[[2]string{t.Name, in.Code}] = in.ID
			in.Code = ""
		}
	}
}

// numberSplits replaces a table name with a dot in the setting splits by the table's number,
// because a node ends the name at the first dot.
func numberSplits(t *protocol.Table, list []protocol.Table, catalog []*protocol.Table, numbers map[string]uint32) {
	for end := strings.LastIndexByte(t.Splits, '.'); end > strings.IndexByte(t.Splits, '.'); end = strings.LastIndexByte(t.Splits[:end], '.') {
		name, id := t.Splits[:end], t.Splits[end+1:]
		holds := func(other protocol.Table) bool { return other.Name == name && slices.Contains(other.IDs(), id) }
		if at := slices.IndexFunc(list, holds); at >= 0 {
			list[at].Number = numbers[name] // the write fails if another table takes the number first
		} else if stored := Find(catalog, name); stored == nil || !holds(*stored) {
			continue
		}
		t.Splits = numberText(numbers[name]) + "." + id
		return
	}
}
