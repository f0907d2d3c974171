package cells

import (
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// date has the numbers of a text; -1 = it has none.
type date struct {
	year, month, day, quarter int
	hour, minute, second      int
	offset                    int // seconds ahead of UTC
	zoned                     bool
}

// match reads a text by the parts of the layout.
func (l *Layout) match(text string) (date, bool) {
	d := date{year: -1, month: -1, day: -1, quarter: -1, hour: -1}
	for _, p := range l.parts {
		ok := false
		if p.token == "" {
			text, ok = strings.CutPrefix(text, p.text)
		} else {
			text, ok = l.take(&d, p.token, text)
		}
		if !ok {
			return d, false
		}
	}
	return d, text == ""
}

// take reads a token at the beginning of a text and returns the rest.
func (l *Layout) take(d *date, token, text string) (rest string, ok bool) {
	switch token {
	case "YYYY":
		return number(&d.year, text, 4, 4)
	case "YY":
		rest, ok = number(&d.year, text, 2, 2)
		pivot := l.Pivot
		if pivot == 0 {
			pivot = defaultPivot
		}
		if d.year < pivot {
			d.year += 100
		}
		d.year += 1900
		return rest, ok
	case "MMM":
		return monthName(&d.month, text)
	case "MM":
		return number(&d.month, text, 2, 2)
	case "M":
		return number(&d.month, text, 1, 2)
	case "DD":
		return number(&d.day, text, 2, 2)
	case "D":
		return number(&d.day, text, 1, 2)
	case "hh":
		return number(&d.hour, text, 2, 2)
	case "h":
		return number(&d.hour, text, 1, 2)
	case "mm":
		return number(&d.minute, text, 2, 2)
	case "ss":
		return number(&d.second, text, 2, 2)
	case "Q":
		if text != "" && text[0]|0x20 == 'q' {
			return number(&d.quarter, text[1:], 1, 1)
		}
		rest, ok = number(&d.quarter, text, 1, 1)
		return rest, ok && !l.needsQ
	}
	return zone(d, text)
}

// number reads as many digits as there are, within bounds.
func number(n *int, text string, least, most int) (rest string, ok bool) {
	*n = 0
	i := 0
	for ; i < most && i < len(text) && text[i] >= '0' && text[i] <= '9'; i++ {
		*n = *n*10 + int(text[i]-'0')
	}
	return text[i:], i >= least
}

// monthName reads an English name of a month, or its first three letters.
func monthName(month *int, text string) (rest string, ok bool) {
	end := 0
	for end < len(text) && (text[end]|0x20) >= 'a' && (text[end]|0x20) <= 'z' {
		end++
	}
	for m := time.January; m <= time.December; m++ {
		if name := m.String(); strings.EqualFold(text[:end], name) || strings.EqualFold(text[:end], name[:3]) {
			*month = int(m)
			return text[end:], true
		}
	}
	return text, false
}

// zone reads Z, +08:00 or +0800.
func zone(d *date, text string) (rest string, ok bool) {
	if text == "" {
		return text, false
	}
	d.zoned = true
	if text[0] == 'Z' || text[0] == 'z' {
		return text[1:], true
	}
	if text[0] != '+' && text[0] != '-' {
		return text, false
	}
	var hours, minutes int
	rest, ok = number(&hours, text[1:], 2, 2)
	if !ok {
		return rest, false
	}
	rest, ok = number(&minutes, strings.TrimPrefix(rest, ":"), 2, 2)
	d.offset = hours*3600 + minutes*60
	if text[0] == '-' {
		d.offset = -d.offset
	}
	return rest, ok && hours < 24 && minutes < 60
}

// seconds returns the time of a date. Without a year it is a time of day, in seconds.
func (l *Layout) seconds(d *date) (Date, error) {
	if d.year == 0 {
		return Date{}, times.ErrRange
	}
	if d.hour > 23 || d.minute > 59 || d.second > 59 {
		return Date{}, ErrLayout
	}
	clock := int64(max(d.hour, 0)*3600 + d.minute*60 + d.second)
	var span times.Span
	ok := false
	switch {
	case d.year < 0:
		return Date{Seconds: clock}, nil
	case d.quarter >= 0:
		span, ok = times.Quarter(d.year, d.quarter)
	case d.month < 0:
		span, ok = times.Months(d.year, 1, 12)
	case d.day < 0:
		span, ok = times.Months(d.year, d.month, d.month)
	default:
		span, ok = times.Day(d.year, d.month, d.day)
	}
	switch {
	case !ok:
		return Date{}, ErrLayout
	case clock == 0 && (!l.exact || d.hour < 0): // a day, or midnight in the time's own zone
		return Date{Seconds: span.Date()}, nil
	case !d.zoned:
		return l.fromLocal(span.Date() + clock)
	}
	return moment(span.Date()+clock, int64(d.offset))
}

// Layouts returns the layouts that read a text which has several meanings, or none by itself:
// 03/04/2023 is of DD/MM/YYYY and MM/DD/YYYY, 31/12/2023 of the first only.
func Layouts(text string) []string {
	separator := strings.Trim(text, "0123456789")
	if separator == "" || strings.IndexByte("/.-", separator[0]) < 0 {
		return nil
	}
	sep := separator[:1]
	fields := strings.Split(text, sep)
	if len(fields) != 3 || strings.Trim(text, "0123456789"+sep) != "" {
		return nil
	}
	year := "YYYY"
	if len(fields[2]) == 2 {
		year = "YY"
	}
	day, month := "DD", "MM"
	if len(fields[0]) == 1 || len(fields[1]) == 1 {
		day, month = "D", "M"
	}
	var list []string
	for _, layout := range []string{day + sep + month + sep + year, month + sep + day + sep + year, "YY" + sep + month + sep + day} {
		if reads(layout, text) {
			list = append(list, layout)
		}
	}
	return list
}

// suggestedLayouts is Layouts for a text that may also have a time of day.
func suggestedLayouts(text string) (list []string) {
	day, _, timed := strings.Cut(text, " ")
	if !timed {
		return Layouts(text)
	}
	for _, date := range Layouts(day) {
		for _, clock := range []string{" h:mm:ss", " h:mm", " h:mm:ssZ", " h:mmZ"} {
			if reads(date+clock, text) {
				list = append(list, date+clock)
				break
			}
		}
	}
	return list
}

func reads(layout, text string) bool {
	l, err := ParseLayout(layout, Clock{})
	if err == nil {
		_, err = l.Parse(text)
	}
	return err == nil
}

// options says by which layouts a text is read.
func options(layouts []string) string {
	words := make([]string, len(layouts))
	for i, layout := range layouts {
		words[i] = shellword.Quote(layout)
	}
	if len(words) == 1 {
		return "-date-layout " + words[0] + " reads it"
	}
	return "it can be read as " + strings.Join(words, " and ") + ": choose one with -date-layout"
}

// Day is a UTC day as ISO 8601 writes it.
func Day(seconds int64) string { return string(protocol.AppendDay(nil, seconds)) }
