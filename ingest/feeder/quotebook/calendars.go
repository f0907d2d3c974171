package quotebook

import (
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/data/calendar"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// closedDays knows on which days a subject does not trade. The zero value knows none.
type closedDays struct {
	texts []protocol.Calendar
	set   calendar.Set
	tags  map[string][]protocol.Tag // that select a calendar, by key
}

// adopt takes the calendars of the table, and reports whether they have changed. The tags must then
// be read again.
func (c *closedDays) adopt(texts []protocol.Calendar) (changed bool, err error) {
	if slices.EqualFunc(texts, c.texts, protocol.Calendar.Equal) {
		return false, nil
	}
	if c.set, err = calendar.Load(texts); err == nil {
		c.texts = texts
	}
	return true, err
}

// note keeps the tags of a subject that matter.
func (c *closedDays) note(subject *protocol.Subject) {
	for _, one := range c.set {
		if slices.Contains(subject.Tags, one.Tag) {
			key := strings.Clone(subject.Key)
			c.tags[key] = append(c.tags[key], one.Tag)
		}
	}
}
