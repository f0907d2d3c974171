package dataset

import (
	"fmt"
	"maps"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// newMemberConverter returns the converter of rows of memberships.
func newMemberConverter(header []string, o SourceOptions) (*Converter, error) {
	m, mapping := &MemberRows{tableSource: &tableSource{}}, *o.Mapping
	mapping.uses = maps.Clone(mapping.uses)
	o.Mapping = &mapping
	if err := m.findColumns(header, &mapping); err != nil {
		return nil, fmt.Errorf("%s: %w", o.name(), err)
	}
	if err := m.assemble(header, o); err != nil {
		return nil, err
	}
	return &Converter{Assembler: m.Assembler, members: m}, m.learn(nil)
}

// IsMemberColumn reports whether a list of memberships uses a column without being told to.
func IsMemberColumn(name string) bool {
	return hasWord("subject topic topics from to", folded(name)) || strings.HasPrefix(reservedFor(name), protocol.TagPrefix)
}

// ReadMembership checks a converted row as a membership, and reads its Days. It does nothing for
// other mappings than those of ReadMembersMapping. The error is a *RowError.
func (c *Converter) ReadMembership(row *Row, rec *Record) error {
	if c.members == nil {
		return nil
	}
	c.members.row = *row
	return c.members.complete(rec)
}

// Days returns the first day in and the first day out of the last membership.
func (c *Converter) Days() (from, to protocol.Instant) {
	if c.members == nil {
		return from, to
	}
	return c.members.Days()
}

// dayFields returns the fields that have the days of a membership.
func (c *Converter) dayFields() (fields []int) {
	if c.members == nil {
		return nil
	}
	for _, field := range []int{c.members.from.field, c.members.to.field} {
		if field >= 0 {
			fields = append(fields, field)
		}
	}
	return fields
}
