package colkind

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Form is a way to write dates.
type Form uint8

// The forms of dates.
const (
	Unseen  Form = iota // the column has no date yet, so only its name has decided
	Compact             // 20240131
	ISO                 // 2024-01-31, with or without a time of day
	Unix                // seconds, or milliseconds by that layout
	Written             // any other form, or several
)

// Dates describes the days or times in a column of text or numbers.
type Dates struct {
	Form    Form
	Layouts []string // nil = the dates need none; several = they are ambiguous
	Timed   bool     // they have a time of day
	Local   bool     // that time has no zone
	Blanks  []string // the values that stand for no date, such as 0; all are from fixed lists
	Invalid string   // a value that cannot be read like the others; "" = none
}

var (
	// spelledDay matches a year, a month and a day in any order, and no period such as 2024Q1.
	spelledDay = regexp.MustCompile(`^\d{1,4}\D\d\d?\D\d|^\d\d?\W?[A-Za-z]{3,9}\W?\d\d|^[A-Za-z]{3,9}\W+\d\d?\W+\d{4}|^\d{8}[T ]\d`)
	isoDay     = regexp.MustCompile(`^\d{4}-\d\d-\d\d`)
	wallClock  = regexp.MustCompile(`[ T]\d\d?:[\d:.]+$`)
	// Unix times from 1973 to 2039.
	unixSeconds      = regexp.MustCompile(`^([1-9]|1\d|2[01])\d{8}$`)
	unixMilliseconds = regexp.MustCompile(`^([1-9]|1\d|2[01])\d{11}$`)
)

// SuggestsDates reports whether a name is a hint of dates, which values must confirm.
func SuggestsDates(name string) bool {
	return isDateName(name) || Names("report-date").Has(name) || Words("date-hint").In(name) || strings.HasSuffix(Plain(name), "date")
}

// DatesOf returns the dates in a column that has no time type, or nil if it has something else.
// Years, months and quarters do not count, since they may label fiscal periods. values is a sample
// without NULL. quantity says that the column's type and use allow amounts, which can look like
// 20240131 by chance.
func DatesOf(name string, quantity bool, values []string) *Dates {
	named := (Pattern("date").MatchString(name) || Words("date").Ends(name)) && !Pattern("to-date").MatchString(name)
	hinted := SuggestsDates(name)
	if quantity && !hinted || Names("table-id").Has(name) || Pattern("code").MatchString(name) && !Words("calendar").In(name) {
		return nil
	}
	d := &Dates{}
	values = d.withoutBlanks(values)
	dated := named || isDateName(name) || Pattern("clock").MatchString(name)
	switch {
	case len(values) == 0:
		if !named {
			return nil
		}
	case dated && every(values, unixSeconds.MatchString):
		d.Form, d.Timed = Unix, true
	case dated && every(values, unixMilliseconds.MatchString):
		d.Form, d.Timed, d.Layouts = Unix, true, []string{"milliseconds"}
	case !d.readDays(values), !hinted && (d.Layouts != nil || d.Invalid != ""): // 1.2.10 may be a version
		return nil
	case quantity && !dated && d.Invalid != "":
		return nil
	}
	return d
}

// Day returns the day of a value in UTC seconds, by the first of some layouts if it needs one.
func Day(text string, layouts ...string) (int64, error) {
	text, name := strings.TrimSpace(text), ""
	if isoDay.MatchString(text) {
		text = text[:len(time.DateOnly)]
	} else if IsNoDate(text) {
		text = ""
	} else if len(layouts) > 0 {
		name = layouts[0]
	}
	layout, err := cells.ParseLayout(name, cells.Clock{Zone: time.UTC})
	if err != nil {
		return 0, err
	}
	seconds, err := layout.Parse(text)
	return protocol.DayStart(seconds), err
}

// IsNoDate reports whether a text stands for no date, such as 0, 0.0 or N/A.
func IsNoDate(text string) bool {
	whole, isWhole := cells.Whole(text)
	return IsMissing(text) || Pattern("no-date").MatchString(text) || isWhole && Pattern("no-date").MatchString(whole)
}

// withoutBlanks moves the values that stand for no date to Blanks, and returns the others.
func (d *Dates) withoutBlanks(values []string) (rest []string) {
	for _, text := range values {
		if text = strings.TrimSpace(text); !IsNoDate(text) {
			rest = append(rest, text)
		} else if !slices.Contains(d.Blanks, text) {
			d.Blanks = append(d.Blanks, text)
		}
	}
	slices.Sort(d.Blanks)
	return rest
}

// readDays finds the form of some values, and reports whether at least half of them look like days.
func (d *Dates) readDays(values []string) bool {
	var c Column
	for _, text := range values {
		if whole, _ := cells.Whole(text); IsDay(text) || IsDay(whole) || spelledDay.MatchString(text) {
			c.Add(text, cells.Text)
			d.Timed = d.Timed || strings.Contains(text, ":")
		} else {
			d.Invalid = text
		}
	}
	if 2*len(c.Values) < len(values) {
		return false
	}
	switch d.Form = Written; {
	case !c.dates():
		head := c.Values[:min(len(c.Values), SampleRows)]
		if 2*len(slices.DeleteFunc(slices.Clone(head), isValidDate)) > len(head) { // a time such as 18.00.00 only has the form of a day
			return false
		}
		d.Invalid = c.Values[max(slices.IndexFunc(c.Values, func(text string) bool { return !isValidDate(text) }), 0)]
	case every(values, IsDay):
		d.Form = Compact
	case every(values, isoDay.MatchString):
		d.Form = ISO
	}
	d.Layouts, d.Local = c.Layouts, c.Local || slices.ContainsFunc(c.Values, wallClock.MatchString)
	return true
}

func isValidDate(text string) bool { return (&Column{Texts: []string{text}}).dates() }
