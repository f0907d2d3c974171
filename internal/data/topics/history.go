// Package topics adds topics to subjects without removing others.
//
// The log knows only writes that replace a list of topics. An addition is therefore turned into
// such a write, on the condition that its subjects are still as they were read. Every supported
// release applies that write, so adding needs no write level.
package topics

import (
	"cmp"
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// beginning is the day of a subject's initial topics.
const beginning = math.MinInt64

// list is all topics of a subject from a day on. Its topics are never changed in place.
type list struct {
	day    int64
	topics []string
	// extended is set once an addition for an earlier day has changed the list.
	extended bool
}

// History is the topics of one subject over time. Create it with HistoryOf.
type History struct {
	// lists are ordered by day, and the first is the initial list.
	lists []list
}

// HistoryOf returns the history of a subject with these initial topics and dated versions.
func HistoryOf(initial []string, dated []protocol.SubjectVersion) *History {
	h := &History{lists: []list{{day: beginning, topics: initial}}}
	for i := range dated {
		if v := &dated[i]; v.Set&protocol.FieldTopics != 0 {
			h.lists = append(h.lists, list{day: v.Effective.Seconds, topics: v.Topics})
		}
	}
	return h
}

// find returns the position of the list that applies on the update's day, and whether that list
// begins on the day.
func (h *History) find(u *protocol.SubjectUpdate) (at int, begins bool) {
	if !u.Effective.Given {
		return 0, true
	}
	at, begins = slices.BinarySearchFunc(h.lists, protocol.DayStart(u.Effective.Seconds),
		func(l list, day int64) int { return cmp.Compare(l.day, day) })
	if !begins {
		at--
	}
	return at, begins
}

// begin returns the position of the list that begins on the update's day, which it creates from
// the preceding list if necessary.
func (h *History) begin(u *protocol.SubjectUpdate) int {
	at, begins := h.find(u)
	if begins {
		return at
	}
	h.lists = slices.Insert(h.lists, at+1, list{day: protocol.DayStart(u.Effective.Seconds), topics: h.lists[at].topics})
	return at + 1
}

// Apply follows any update of the subject, and reports whether it has added a topic.
func (h *History) Apply(u *protocol.SubjectUpdate) (added bool) {
	switch {
	case u.AddsTopics():
		for _, topic := range u.Topics {
			added = h.add(u, topic) || added
		}
	case u.Set&protocol.FieldTopics != 0:
		at := h.begin(u)
		h.lists[at].topics, h.lists[at].extended = u.Topics, false
	case u.Set == 0 && u.Effective.Given:
		if at, begins := h.find(u); begins {
			h.lists = slices.Delete(h.lists, at, at+1)
		}
	}
	return added
}

// add adds one topic of an update by the rules of protocol.TopicMode.
func (h *History) add(u *protocol.SubjectUpdate, topic string) (added bool) {
	has := func(l list) bool { return slices.Contains(l.topics, topic) }
	current, _ := h.find(u)
	if has(h.lists[current]) || !u.Effective.Given && slices.ContainsFunc(h.lists, has) {
		return false
	}
	first := h.begin(u)
	for at := first; at < len(h.lists) && !has(h.lists[at]); at++ {
		l := &h.lists[at]
		l.topics, l.extended = append(slices.Clip(l.topics), topic), at > first
	}
	return true
}

// MaxTopics returns the largest number of topics that the subject has on one day.
func (h *History) MaxTopics() (n int) {
	for _, l := range h.lists {
		n = max(n, len(l.topics))
	}
	return n
}
