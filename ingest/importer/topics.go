package importer

import (
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// topicRules decides for each row of a file whether its topics are added or replace the stored
// ones. Rows never remove each other's topics.
type topicRules struct {
	// constant are the topics of the mapping. They say nothing about a subject's other topics.
	constant []string
	// replace makes the topics of undated rows the subject's whole list, and likewise their former
	// keys.
	replace bool
	// lists are the whole lists that the rows so far have given, by subject and day.
	lists map[string]map[int64][]string
}

// undated is the day of a subject's initial attributes.
const undated = math.MinInt64

// dayOf returns the day of the version that an update changes, or undated.
func dayOf(effective protocol.Instant) int64 {
	if !effective.Given {
		return undated
	}
	return protocol.DayStart(effective.Seconds)
}

// apply sets the mode of a row's update, and completes a whole list. It keeps the update's strings.
// With a nil receiver, each row replaces the topics.
func (t *topicRules) apply(u *protocol.SubjectUpdate) {
	if t != nil && t.replace {
		u.ReplaceFormerKeys()
	}
	if t == nil || u.Set&protocol.FieldTopics == 0 {
		return
	}
	// After a dated list, an undated row is the start of the subject's history in the file. Adding
	// its topics would put them into that list too.
	days := t.lists[u.Key]
	isWholeList := t.replace || u.Effective.Given || days != nil
	if !isWholeList || len(t.constant) > 0 && slices.Equal(u.Topics, t.constant) {
		u.TopicMode = protocol.AddTopics
		return
	}
	if days == nil {
		days = map[int64][]string{}
		t.lists[u.Key] = days
	}
	day := dayOf(u.Effective)
	if earlier := days[day]; len(earlier) > 0 && len(u.Topics) > 0 {
		u.Topics = slices.Compact(slices.Sorted(slices.Values(slices.Concat(earlier, u.Topics))))
	}
	days[day] = u.Topics
}
