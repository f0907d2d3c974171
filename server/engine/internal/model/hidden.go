package model

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/hidden"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// hiddenSet divides the subjects of a root into hidden and visible ones
// (docs/internals/spec/semantics.md, rule 41). It is immutable; nil = no subject is hidden.
type hiddenSet struct {
	bits    []uint64 // by subject number, for all numbers of the root
	members Members
	visible Members
	topics  map[string]bool // that the members have today
}

// newHiddenSet returns the set of those subjects of a root that isHidden accepts.
func newHiddenSet(r *Root, isHidden func(number uint32) bool) *hiddenSet {
	if !slices.ContainsFunc(r.all, isHidden) {
		return nil
	}
	h := &hiddenSet{bits: make([]uint64, r.count/64+1), visible: make(Members, 0, len(r.all)), topics: map[string]bool{}}
	for _, n := range r.all {
		if !isHidden(n) {
			h.visible = append(h.visible, n)
			continue
		}
		h.bits[n/64] |= 1 << (n % 64)
		h.members = append(h.members, n)
		for _, topic := range r.Subject(n).Topics {
			h.topics[topic] = true
		}
	}
	return h
}

func (h *hiddenSet) has(number uint32) bool {
	return h != nil && int(number/64) < len(h.bits) && h.bits[number/64]>>(number%64)&1 != 0
}

func (h *hiddenSet) hasTopic(topic string) bool { return h != nil && h.topics[topic] }

// removeFrom removes the members from a list, in place.
func (h *hiddenSet) removeFrom(numbers []uint32) []uint32 {
	kept := 0
	for _, n := range numbers {
		numbers[kept] = n
		kept += int(^h.bits[n/64] >> (n % 64) & 1)
	}
	return numbers[:kept]
}

// visibleTopics returns the topics that count a subject, which may be nil, among their members.
func visibleTopics(s *protocol.Subject) []string {
	if s == nil || hidden.Is(s) {
		return nil
	}
	return s.Topics
}

// finishHidden brings the hidden subjects up to date, after the list of all subjects.
func (b *Builder) finishHidden() {
	before := b.base.hidden
	outdated := before != nil && !sameMembers(b.base.all, b.next.all)
	for n := range b.touched {
		was, is := before.has(n), hidden.Is(b.next.LookupSubject(n))
		outdated = outdated || was || is
		if was != is {
			b.next.hiddenEdit = b.next.draft
		}
	}
	if outdated {
		b.next.hidden = newHiddenSet(&b.next, func(n uint32) bool {
			if b.touched[n] {
				return hidden.Is(b.next.Subject(n))
			}
			return before.has(n)
		})
	}
}

// Hidden reports whether a subject is hidden.
func (r *Root) Hidden(number uint32) bool { return r.hidden.has(number) }

// HiddenVersion returns the draft that last hid or showed a subject.
func (r *Root) HiddenVersion() uint64 { return r.hiddenEdit }

// VisibleSubjects returns the subjects that are not hidden, in key order.
func (r *Root) VisibleSubjects() Members {
	if r.hidden == nil {
		return r.all
	}
	return r.hidden.visible
}

// DropHidden removes the hidden subjects from a list of the caller's, in place.
func (r *Root) DropHidden(numbers []uint32) []uint32 {
	if r.hidden == nil {
		return numbers
	}
	return r.hidden.removeFrom(numbers)
}

// Listed returns the subjects of a listing: those that a topic has on the day of a selection, or
// all subjects if the topic is "".
func (r *Root) Listed(topic string, day *Selection, withHidden bool) (Members, error) {
	switch {
	case topic == "" && withHidden:
		return r.all, nil
	case topic == "":
		return r.VisibleSubjects(), nil
	}
	members, err := r.Topic(topic)
	if err != nil {
		return nil, err
	}
	if day.Past {
		members = r.TopicAt(topic, day.Day)
	}
	if !withHidden || r.hidden == nil {
		return members, nil
	}
	outside := func(n uint32) bool { return !slices.Contains(r.SubjectIn(day, n).Topics, topic) }
	return members.with(slices.DeleteFunc(slices.Clone(r.hidden.members), outside), r.Key), nil
}
