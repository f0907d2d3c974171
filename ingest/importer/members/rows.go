package members

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Row is what one row of a source says about a subject.
type Row struct {
	protocol.SubjectUpdate
	From, To protocol.Instant // the first day in and the first day out of its topics and tags
	Delisted protocol.Instant // It is as in dataset.Record.
}

// ListFields are the attributes that have several values.
const ListFields = protocol.FieldTopics | protocol.FieldTags

// field is an attribute that has a single value.
type field struct {
	name string
	bit  protocol.SubjectField
	text func(*protocol.Subject) *string // nil for the fiscal year end
}

var fields = []field{
	{"name", protocol.FieldName, func(s *protocol.Subject) *string { return &s.Name }},
	{"status", protocol.FieldStatus, func(s *protocol.Subject) *string { return &s.Status }},
	{"listing_date", protocol.FieldListingDate, func(s *protocol.Subject) *string { return &s.ListingDate }},
	{"category", protocol.FieldCategory, func(s *protocol.Subject) *string { return &s.Category }},
	{protocol.FiscalYearEndField, protocol.FieldFiscalYearEnd, nil},
}

func (f field) get(s *protocol.Subject) string {
	if f.text == nil {
		return strconv.Itoa(int(s.FiscalYearEnd))
	}
	return *f.text(s)
}

func (f field) set(u *protocol.SubjectUpdate, value string) {
	u.Set |= f.bit
	if f.text != nil {
		*f.text(&u.Subject) = value
		return
	}
	month, _ := strconv.ParseUint(value, 10, 8) // get has written it
	u.FiscalYearEnd = uint8(month)
}

// kindsOf returns the kinds of the lists that an update sets.
func kindsOf(u *protocol.SubjectUpdate) (kinds []string) {
	if u.Set&protocol.FieldTopics != 0 {
		kinds = append(kinds, topicKind)
	}
	for _, tag := range u.Tags {
		kinds = append(kinds, tag.Kind)
	}
	slices.Sort(kinds)
	return slices.Compact(kinds)
}

// columnOf returns the canonical column of a kind.
func columnOf(kind string) string {
	if kind == topicKind {
		return "topics"
	}
	return protocol.TagPrefix + kind
}

// Columns returns the canonical columns of the attributes that an update sets.
func Columns(u *protocol.SubjectUpdate) (names []string) {
	for _, f := range fields {
		if u.Set&f.bit != 0 {
			names = append(names, f.name)
		}
	}
	for _, kind := range kindsOf(u) {
		names = append(names, columnOf(kind))
	}
	return names
}

// texts returns the distinct topics, or tags of a kind, that a row has, in order.
func (r *Row) texts(kind string) []string {
	texts, _ := (&version{Topics: r.Topics, Tags: r.Tags}).list(kind)
	return slices.Compact(slices.Sorted(slices.Values(texts)))
}

func (r *Row) effective() int64 { return (&version{Effective: r.Effective}).day() }

// Disagreement describes rows of one subject that differ in an attribute with a single value.
type Disagreement struct {
	Rows   int
	Column string // one such attribute
}

// Merge joins the rows of one subject that have the same effective time, and sorts them by it.
// Topics and tags give their union. Of any other attribute, the last value wins if the rows are
// ordered, and otherwise it is unset if they differ. The tags of the kind single hold the key,
// which a subject cannot lack, so the last or else the largest of them wins.
func Merge(rows []Row, single string, ordered bool) (merged []Row, d Disagreement) {
	if len(rows) < 2 {
		return rows, d
	}
	slices.SortStableFunc(rows, func(a, b Row) int { return cmp.Compare(a.effective(), b.effective()) })
	for len(rows) > 0 {
		n := 1
		for n < len(rows) && rows[n].effective() == rows[0].effective() {
			n++
		}
		row, column := join(rows[:n], single, ordered)
		if column != "" {
			d = Disagreement{d.Rows + n, column}
		}
		merged, rows = append(merged, row), rows[n:]
	}
	return merged, d
}

// join returns one row for several, and an attribute in which they disagree.
func join(rows []Row, single string, ordered bool) (all Row, column string) {
	all.Key, all.Effective = rows[0].Key, rows[0].Effective
	var conflicts protocol.SubjectField
	for _, f := range fields {
		for i := range rows {
			if rows[i].Set&f.bit == 0 {
				continue
			}
			value := f.get(&rows[i].Subject)
			if before := f.get(&all.Subject); all.Set&f.bit != 0 && before != value {
				column = cmp.Or(column, f.name)
				if !ordered {
					conflicts |= f.bit
				}
			}
			f.set(&all.SubjectUpdate, value)
		}
	}
	for i := range rows {
		all.Set |= rows[i].Set
		if day := rows[i].Delisted; day.Given && (!all.Delisted.Given || day.Seconds > all.Delisted.Seconds) {
			all.Delisted = day
		}
		all.Topics, all.Tags = append(all.Topics, rows[i].Topics...), append(all.Tags, rows[i].Tags...)
	}
	all.Set &^= conflicts
	var lists version
	for _, kind := range kindsOf(&all.SubjectUpdate) {
		texts := all.texts(kind)
		if kind == single && kind != topicKind && len(texts) > 1 {
			if ordered {
				texts = rows[len(rows)-1].texts(kind)
			}
			texts = texts[max(0, len(texts)-1):]
		}
		lists.set(kind, texts)
	}
	all.Topics, all.Tags = lists.Topics, lists.Tags
	return all, column
}
