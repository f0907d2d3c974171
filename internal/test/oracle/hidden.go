package oracle

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// HiddenKind is the kind of the tag that hides a subject (rule 41).
const HiddenKind = "hidden,by"

func hides(t protocol.Tag) bool { return t.Kind == HiddenKind }

// Hidden reports whether a subject exists and is hidden.
func (m *Model) Hidden(key string) bool {
	return m.subjects[key] != nil && slices.ContainsFunc(m.subjects[key].Tags, hides)
}

// visibleWhere is subjectsWhere without the hidden subjects.
func (m *Model) visibleWhere(at int64, keep func(*protocol.Subject) bool) []string {
	return slices.DeleteFunc(m.subjectsWhere(at, keep), m.Hidden)
}
