package dataset

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Converter turns single rows into records, for readers that get a table's rows one change at a
// time. Unlike NewTable it infers nothing from the first rows, so a row's record does not depend on
// the rows around it.
type Converter struct {
	*Assembler
	long   *pivot // resolves the names of indicators; nil = a row is a whole report
	column int    // of the last row's value

	members *MemberRows // reads the days; nil = the rows are not memberships
}

// Unused replaces the name of a column that NewConverter must ignore.
const Unused = "(unused)"

// NewConverter returns the converter of rows with these columns. The column spare is ignored unless
// the mapping, the canonical format or the table has a use for it.
func NewConverter(names []string, spare string, o SourceOptions) (*Converter, error) {
	if m := o.Mapping; m != nil && (m.IsLong() && m.changesOnly || m.form.Names != "" && m.form.Names != NamesIndicators) {
		return nil, fmt.Errorf("%s: %w: a feed needs one row per report or value, without changes_only; reshape the rows in a view or in -query", o.name(), ErrMapping)
	}
	if spare != "" && reservedFor(spare) == "" && !newColumns(&o.Table, false).has(spare) {
		o.Mapping = o.Mapping.ignoring(spare)
	}
	if slices.Contains(names, Unused) {
		o.Mapping = o.Mapping.ignoring(Unused)
	}
	fields := make([][]byte, len(names))
	for i, name := range names {
		fields[i] = []byte(name)
	}
	header, err := headerOf(fields, o.Mapping)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", o.name(), err)
	}
	recase(header, nil, &o)
	if o.Mapping != nil && o.Mapping.members != nil {
		return newMemberConverter(header, o)
	}
	a, err := NewAssembler(header, o)
	if err != nil {
		return nil, err
	}
	a.bareSubjects = true
	a.dates.ownDays = false // Each row of a database must keep an identity of its own.
	c := &Converter{Assembler: a}
	if o.Mapping.IsLong() {
		a.skipEmpty = false // an empty row clears one value; feeds drop reports that have none
		c.long = newPivot(&tableSource{Assembler: a})
		err = c.Cover(&o.Table)
	}
	return c, cmp.Or(err, a.learn(nil))
}

// NewSubjectConverter returns a converter of rows that have only the mapping's column of subjects.
// Its SubjectKey equals that of any converter with the same options.
func NewSubjectConverter(o SourceOptions) (*Converter, error) {
	column, _ := o.Mapping.SubjectColumn()
	if m := o.Mapping; !m.Empty() {
		o.Mapping = &Mapping{canonical: true, form: m.form, nulls: m.nulls, uses: map[string][]*action{}}
		for _, act := range m.uses[column] {
			if act.kind == kindSubject {
				o.Mapping.uses[column] = []*action{act}
			}
		}
	}
	return NewConverter([]string{column}, "", o)
}

// Cover appends the indicators of the converter's table to Columns, unless they are there.
func (c *Converter) Cover(t *protocol.Table) error {
	for _, id := range t.IDs() {
		if _, _, err := c.columns.resolve(id); err != nil {
			return err
		}
	}
	return nil
}

// Reserve returns the place of an indicator in Columns, and appends it unless it was there.
func (a *Assembler) Reserve(indicator string) (column int, was bool, err error) {
	column, was, err = a.columns.resolve(indicator)
	if errors.Is(err, errNoIndicator) {
		err = a.columns.unknown([]string{indicator})
	}
	return column, was, err
}

// SubjectKey returns the key that a cell would give in the first of SubjectFields.
func (c *Converter) SubjectKey(t cells.Type, content string) (string, error) {
	text, err := t.Text(content)
	if err != nil || trim(text) == "" {
		return "", cmp.Or(err, errors.New("it is empty"))
	}
	for _, actions := range c.actions {
		for _, act := range actions {
			if act.kind == kindSubject {
				err := c.subject(act, trim(c.textOf(act, text)))
				return strings.Clone(c.report.Subject), err
			}
		}
	}
	return "", fmt.Errorf("%w: no column has the subject", ErrMapping)
}

// IsLong reports whether each row has one value, and names its indicator.
func (m *Mapping) IsLong() bool { return m != nil && m.named != "" }

// IsLong reports whether each row has one value. Columns then starts with all indicators of the
// table, and Convert appends new ones.
func (c *Converter) IsLong() bool { return c.long != nil }

// Cell returns the value of the last row in long format, and its place in Columns.
func (c *Converter) Cell() (column int, value float64) { return c.column, c.value }

// ignoring returns a mapping that ignores a column, unless this one mentions it.
func (m *Mapping) ignoring(column string) *Mapping {
	own := Mapping{canonical: true}
	if m != nil {
		own = *m
	}
	if !own.mentions(column) {
		own.plain, own.ignored = false, own.ignored+joinedList(column)
	}
	return &own
}

// Convert fills rec with a row, whose fields it borrows. The error is a *RowError.
func (c *Converter) Convert(row *Row, rec *Record) error {
	c.firstBad = -1
	if blank(row.Fields) {
		return &RowError{File: c.file, Line: row.Line, Reason: errors.New("the row is blank"), Skip: true}
	}
	c.cellTypes = row.Types
	err := c.Assemble(row.Line, row.Fields, rec)
	if err != nil || c.long == nil || rec.NoReport {
		return err
	}
	if c.column, err = c.long.slotOf(c.indicator); err == nil && c.column >= 0 {
		return nil
	}
	return &RowError{File: c.file, Line: row.Line, Column: c.mapping.named, Value: shown(c.indicator),
		Reason: cmp.Or(err, errors.New("the indicator is ignored")), Skip: err == nil}
}

// HasReports reports whether the rows are reports. Otherwise they only describe subjects.
func (c *Converter) HasReports() bool { return c.uses[kindReportDate] }

// Provides reports whether some field has the role of a canonical column, such as declare_date or
// tag.sector.
func (c *Converter) Provides(column string) bool {
	if kind, ok := strings.CutPrefix(column, protocol.TagPrefix); ok {
		return slices.Contains(c.Attributes().Tags, protocol.Tag{Kind: kind})
	}
	k, ok := canonical[column]
	return ok && c.uses[k]
}

// Ignores reports whether the mapping ignores a column by its name.
func (m *Mapping) Ignores(column string) bool {
	return m != nil && strings.Contains(m.ignored, joinedList(column))
}

// Used returns the fields that contribute to a record, in order.
func (c *Converter) Used() []int {
	var kinds []kind
	for k := kindIgnore + 1; k <= kindEmpty; k++ {
		kinds = append(kinds, k)
	}
	return slices.Compact(slices.Sorted(slices.Values(append(c.fieldsOf(kinds...), c.dayFields()...))))
}

// Identity returns the fields that identify a row's report, or the version of its subject. In long
// format, the name of the indicator follows.
func (c *Converter) Identity() []int {
	if !c.HasReports() {
		return c.sortedFields(kindSubject, kindEffective)
	}
	return append(c.sortedFields(kindSubject, kindReportDate, kindDeclareDate, kindDeclareTime, kindKnownBy, kindReportType),
		c.fieldsOf(kindIndicator)...)
}

func (c *Converter) sortedFields(kinds ...kind) []int {
	return slices.Compact(slices.Sorted(slices.Values(c.fieldsOf(kinds...))))
}

// attributeFields are the attributes that the kinds of fields set.
var attributeFields = map[kind]protocol.SubjectField{
	kindName: protocol.FieldName, kindJoin: protocol.FieldName, kindStatus: protocol.FieldStatus,
	kindListingDate: protocol.FieldListingDate, kindCategory: protocol.FieldCategory,
	kindFiscalYearEnd: protocol.FieldFiscalYearEnd, kindTopics: protocol.FieldTopics, kindTag: protocol.FieldTags,
}

// Attributes returns the attributes that the rows can set: Set, a tag of each kind, and Effective
// if they can be dated.
func (c *Converter) Attributes() protocol.SubjectUpdate {
	u := protocol.SubjectUpdate{Set: c.constants.Set, Effective: protocol.Instant{Given: c.uses[kindEffective]}}
	addKind := func(kind string) {
		if tag := (protocol.Tag{Kind: kind}); !slices.Contains(u.Tags, tag) {
			u.Tags = append(u.Tags, tag)
		}
	}
	for _, tag := range c.constants.Tags {
		addKind(tag.Kind)
	}
	for _, act := range slices.Concat(c.actions...) {
		if u.Set |= attributeFields[act.kind]; act.kind == kindTag {
			addKind(act.tag)
		}
	}
	return u
}
