package importer

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Cleared counts what a mirror removes from the reports and subjects that remain. A value that the
// source replaces by another value is not cleared.
type Cleared struct {
	// Values counts the values of reports, including their period labels and fiscal years.
	Values int
	// Subjects counts the subjects that lose a topic, a tag or a dated version.
	Subjects int
	// Example names one such value or subject.
	Example string
}

// AddValue counts a cleared column of a report.
func (c *Cleared) AddValue(column string, report *protocol.Report) {
	c.Values++
	if c.Example == "" {
		c.Example = column + " of " + IdentityText(report)
	}
}

// AddSubject counts a subject that loses attributes.
func (c *Cleared) AddSubject(key string) {
	c.Subjects++
	if c.Example == "" {
		c.Example = "the attributes of " + key
	}
}

// addLabels counts the labels of a stored report that its replacement lacks.
func (c *Cleared) addLabels(stored *protocol.Head, replacement *protocol.Report) {
	if stored.Period != "" && replacement.Period == "" {
		c.AddValue("period", replacement)
	}
	if replacement.Year == 0 && stored.Year != times.Year(stored.ReportDate) {
		c.AddValue("year", replacement)
	}
}

// addTopics counts a subject if an update removes one of its topics.
func (c *Cleared) addTopics(stored *protocol.Subject, update *protocol.SubjectUpdate) {
	isRemoved := func(topic string) bool { return !slices.Contains(update.Topics, topic) }
	if update.Set&protocol.FieldTopics != 0 && slices.ContainsFunc(stored.Topics, isRemoved) {
		c.AddSubject(stored.Key)
	}
}
