package notices

import (
	"fmt"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// Clause is an expression of a screen whose missing values drop subjects, or leave them unranked.
type Clause int

// The clauses, in the order in which a screen applies them.
const (
	Among Clause = iota
	Where
	SortKey
	Clauses // their number
)

// Example is the diagnosis of one subject. The zero value has no cause.
type Example struct {
	Part string // identifies the cause among those of other subjects
	Text string // the subject, the cause and the remedy
}

// ExampleOf describes the cause that was found for a subject.
func ExampleOf(key string, c *expr.Cause) Example {
	if c.Lack == expr.NoLack {
		return Example{}
	}
	return Example{Part: c.Formula + c.Part, Text: fmt.Sprintf("%.80q: %s; %s", key, causeText(c), remedyText(c))}
}

func causeText(c *expr.Cause) string {
	if c.Formula != "" {
		lacks := [...]string{expr.NewestLacks: "the newest report lacks a value", expr.Gap: "a window has a gap", expr.ShortHistory: "the history is too short",
			expr.Overdue: "the newest report is overdue"}
		return fmt.Sprintf("%s reads another table, where %s", c.Formula, lacks[c.Lack])
	}
	part, day := c.Part, pit.DayText(c.Day)
	if c.Other != "" {
		part += " in " + c.Other
	}
	switch {
	case c.Lack == expr.Overdue:
		return fmt.Sprintf("the newest report for %s, of %s, is overdue", part, day)
	case c.Lack == expr.NewestLacks:
		return fmt.Sprintf("the newest report, of %s, lacks %s, which earlier reports have", day, part)
	case c.Lack == expr.ShortHistory && c.Call != "":
		return fmt.Sprintf("the history is too short for %s: the data for %s begins on %s", c.Call, part, day)
	case c.Lack == expr.ShortHistory:
		return fmt.Sprintf("the history is too short for %s: it begins on %s", part, day)
	case c.Dated:
		return fmt.Sprintf("%s has a gap: %s is missing on %s", c.Call, part, day)
	}
	return part + " has a gap: an earlier period that it needs was not reported"
}

func remedyText(c *expr.Cause) string {
	if c.Formula != "" {
		return "run the formula's expression as a screen to see which value is missing"
	}
	if c.Lack == expr.Overdue {
		return "import newer reports, or accept older ones with within or with the table's setting overdue"
	}
	remedy := "import the missing values"
	if c.Lack == expr.ShortHistory {
		remedy = "import earlier reports"
	}
	if r := c.Remedy; r.New != "" {
		if remedy += fmt.Sprintf(", or write %s in place of %s", r.New, r.Old); r.Formula != "" {
			remedy += " in the formula " + r.Formula
		}
	}
	return remedy
}

// MissingData returns the notice of a clause that is missing for most of the subjects that it has
// seen. The examples stand for those subjects, so most examples must have a cause. otherDay is
// set if they are from another date of the request.
func MissingData(clause Clause, missing, seen int, examples []Example, otherDay string) protocol.Notice {
	var common Example
	votes, causes := map[string]int{}, 0
	for _, e := range examples {
		if e.Text != "" {
			votes[e.Part]++
			causes++
		}
	}
	if 2*causes <= len(examples) {
		return protocol.Notice{}
	}
	for _, e := range examples {
		if votes[e.Part] > votes[common.Part] {
			common = e
		}
	}
	what := [...]string{Among: "among is unknown", Where: "the condition is unknown", SortKey: "the first sort key is missing"}[clause]
	example := ", such as "
	if otherDay != "" {
		example = "; an example as of " + otherDay + " is "
	}
	return notice(protocol.NoticeMissingData, missing, "%s for %d of %s%s", what, missing, subjects(seen), example+common.Text)
}
