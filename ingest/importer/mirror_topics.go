package importer

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/data/topics"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// takeAdded moves the topics out of an update that adds them. They are a constant of the mapping,
// so the source does not determine the subject's other topics.
func (a *attributes) takeAdded(u *protocol.SubjectUpdate) {
	if u.AddsTopics() {
		a.added = append(a.added, protocol.SubjectUpdate{Subject: protocol.Subject{Key: u.Key, Topics: u.Topics},
			Set: protocol.FieldTopics, Effective: u.Effective, TopicMode: u.TopicMode})
		u.Set &^= protocol.FieldTopics
	}
}

// withAdded appends to the updates of a stored subject those additions that would change it.
func (a *attributes) withAdded(updates []protocol.SubjectUpdate, s *protocol.Subject, versions []protocol.SubjectVersion) []protocol.SubjectUpdate {
	if len(a.added) == 0 {
		return updates
	}
	h := topics.HistoryOf(s.Topics, versions)
	for i := range updates {
		h.Apply(&updates[i])
	}
	for i := range a.added {
		if h.Apply(&a.added[i]) {
			updates = append(updates, a.added[i])
		}
	}
	return updates
}

// withoutConstant appends the update by which a subject that a file of attributes lacks loses the
// mapping's topics. Like the file's other attributes, they then belong only to its subjects.
func (m *mirror) withoutConstant(updates []protocol.SubjectUpdate, s *protocol.Subject, owned *mapped) []protocol.SubjectUpdate {
	constant := m.o.Mapping.ConstantTopics()
	if !m.mo.OfFile || !m.sum.OfAttributes || len(constant) == 0 || owned.initial.Set&protocol.FieldTopics != 0 {
		return updates
	}
	kept := slices.DeleteFunc(slices.Clone(s.Topics), func(topic string) bool { return slices.Contains(constant, topic) })
	if len(kept) == len(s.Topics) {
		return updates
	}
	return append(updates, protocol.SubjectUpdate{Subject: protocol.Subject{Key: s.Key, Topics: kept}, Set: protocol.FieldTopics})
}
