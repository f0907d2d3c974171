package dataset

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"gopkg.in/ini.v1"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// MemberDays says where a file of memberships has its days: each in a column, or as =DATE for all
// rows. With "" they are in the optional columns from and to.
type MemberDays struct {
	From, To string // the first day in, and the first day out
	Through  string // the last day in, instead of To
	AsOf     string // the date of the whole list that a row belongs to, instead of all others
}

// Options returns the fields by the names of their flags and keys.
func (m *MemberDays) Options() map[string]*string {
	return map[string]*string{"member-from": &m.From, "member-to": &m.To, "member-through": &m.Through, "member-as-of": &m.AsOf}
}

// Validate rejects options that contradict each other.
func (m *MemberDays) Validate() error {
	switch {
	case m.To != "" && m.Through != "":
		return errors.New("member-to and member-through exclude each other: give either the first day out or the last day in")
	case m.AsOf != "" && m.From+m.To+m.Through != "":
		return errors.New("member-as-of excludes member-from, member-to and member-through: each list lasts until the next one")
	}
	return nil
}

// ReadMembersMapping is ReadMapping for a file of memberships, whose source is a *MemberRows.
func ReadMembersMapping(name string, words map[string]string, days MemberDays) (*Mapping, error) {
	text, err := MappingText(name)
	if err != nil {
		return nil, err
	}
	return parseMappingOf(text, name, words, &days)
}

const (
	memberSections = "file rows subject constants attributes optional ignore"
	reportWords    = "decimal thousands percent suffix columns declare-date report-type indicator value days " + DuplicatesWord + " " + SkipEmptyWord
)

// memberOptions rejects the options that a file of memberships has no use for.
func (m *mappingParser) memberOptions(section) error {
	if m.members == nil {
		return nil
	}
	m.canonical, m.plain = true, false
	if _, ok := m.words["date"]; ok {
		return fmt.Errorf("%s does not apply to -members; specify the days with -member-from and -member-to", m.called("date"))
	}
	for word := range strings.FieldsSeq(reportWords) {
		if _, ok := m.words[word]; ok {
			return fmt.Errorf("%s does not apply to -members, which imports no reports", m.called(word))
		}
	}
	for _, name := range m.file.SectionStrings() {
		if name != ini.DefaultSection && !hasWord(memberSections, name) {
			return fmt.Errorf("[%s] does not apply to -members, which changes only topics and tags", name)
		}
	}
	for _, key := range slices.Concat(m.section("constants").order, m.section("attributes").order) {
		if canonical[key] != kindTopics && !strings.HasPrefix(key, protocol.TagPrefix) {
			return fmt.Errorf("the attribute %s does not apply to -members, which changes only topics and tags", key)
		}
	}
	if s := m.section("subject").values; s["prefix"] != "" && s["column"]+s["default"]+m.words["subject"] == "" {
		m.words["subject"] = subjectColumn
	}
	for _, column := range []string{m.members.From, m.members.To, m.members.Through, m.members.AsOf} {
		if column != "" && column[0] != '=' {
			m.uses[column] = []*action{{kind: kindIgnore, column: column}} // MemberRows reads it
		}
	}
	return nil
}
