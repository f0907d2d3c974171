// Package outline summarizes what a proposed mapping or feed would store from a sample, so that the
// user sees a wrong subject or date column before anything is written.
package outline

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
)

const (
	maxExamples     = 3
	maxExampleRunes = 40
)

// Outline counts subjects and their reports. The zero value is empty and ready for use.
type Outline struct {
	reports     map[string]int // by subject
	total       int
	first, last int64 // report dates
}

// Add counts a report. date is in UTC seconds. The subject may borrow its memory.
func (o *Outline) Add(subject string, date int64) {
	if o.total == 0 {
		o.first, o.last = date, date
	}
	o.total, o.first, o.last = o.total+1, min(o.first, date), max(o.last, date)
	o.count(subject, 1)
}

// AddSubject counts a subject without a report, as in a list of companies.
func (o *Outline) AddSubject(subject string) { o.count(subject, 0) }

func (o *Outline) count(subject string, reports int) {
	if o.reports == nil {
		o.reports = map[string]int{}
	}
	o.reports[strings.Clone(subject)] += reports
}

// Lines returns the summary. Subjects are quoted and escaped, so a line has no line break or
// control character. Without reports, there is only the line of the subjects.
//
//	subjects: 20, such as "000001.SZ", "000402.SZ", "600519.SH"
//	dates: 2023-03-31 to 2024-12-31
//	reports per subject: 6 to 8, 152 in all
func (o *Outline) Lines() []string {
	if len(o.reports) == 0 {
		return []string{"subjects: none"}
	}
	lines := []string{o.subjects()}
	if o.total == 0 {
		return lines
	}
	counts := slices.Sorted(maps.Values(o.reports))
	return append(lines, "dates: "+span(times.Format(o.first), times.Format(o.last)),
		fmt.Sprintf("reports per subject: %s, %d in all", span(strconv.Itoa(counts[0]), strconv.Itoa(counts[len(counts)-1])), o.total))
}

// Comment returns the Lines as comments. Each begins with prefix, such as "; " or "  # ", and ends
// with a line break.
func (o *Outline) Comment(prefix string) string {
	return prefix + strings.Join(o.Lines(), "\n"+prefix) + "\n"
}

// subjects names the first, the middle and the last subject in sorted order, so that the examples
// do not depend on the order of the rows.
func (o *Outline) subjects() string {
	all := slices.Sorted(maps.Keys(o.reports))
	examples, format := all, "subjects: %d (%s)"
	if len(all) > maxExamples {
		examples, format = []string{all[0], all[len(all)/2], all[len(all)-1]}, "subjects: %d, such as %s"
	}
	for i, subject := range examples {
		if examples[i] = fmt.Sprintf("%.*q", maxExampleRunes, subject); len([]rune(subject)) > maxExampleRunes {
			examples[i] += "..."
		}
	}
	return fmt.Sprintf(format, len(all), strings.Join(examples, ", "))
}

func span(from, to string) string {
	if from == to {
		return from
	}
	return from + " to " + to
}
