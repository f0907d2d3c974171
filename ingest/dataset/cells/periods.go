package cells

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// periodNames are the names of periods within a year that statistical offices and data vendors
// use. Each pattern captures the year and the number of the period.
var periodNames = []struct {
	pattern *regexp.Regexp
	months  int // the length of the period; 0 = an ISO 8601 week
}{
	{regexp.MustCompile(`(?i)^(?P<year>\d{4})[-_ ]?M(?P<n>\d\d?)$`), 1},
	{regexp.MustCompile(`^(?P<n>\d\d?)[-/](?P<year>(?:19|20)\d\d)$`), 1},
	{regexp.MustCompile(`(?i)^(?P<year>\d{4})[-_ /:.]?Q(?P<n>\d)$`), 3},
	{regexp.MustCompile(`(?i)^(?P<n>\d)Q[-_ /]?(?P<year>\d{4})$`), 3},
	{regexp.MustCompile(`(?i)^Q(?P<n>\d)[-_ /]?(?P<year>\d{4})$`), 3},
	{regexp.MustCompile(`^(?P<year>\d{4})年?第?(?P<n>\d)季[度报]?$`), 3},
	{regexp.MustCompile(`(?i)^(?P<year>\d{4})[-_ ]?[HS](?P<n>\d)$`), 6},
	{regexp.MustCompile(`(?i)^H(?P<n>\d)[-_ /]?(?P<year>\d{4})$`), 6},
	{regexp.MustCompile(`(?i)^(?P<n>\d)H[-_ /]?(?P<year>\d{4})$`), 6},
	{regexp.MustCompile(`^(?P<year>\d{4})-?W(?P<n>\d\d)$`), 0},
}

// chinesePeriods rewrites Chinese names of periods into forms of periodNames.
var chinesePeriods = strings.NewReplacer("一季", "1季", "二季", "2季", "三季", "3季", "四季", "4季",
	"半年报", "2季", "中报", "2季", "上半年", "2季", "下半年", "4季", "年报", "4季", "年度", "4季")

// dayName matches a day as Eurostat names it: 2023M01D05.
var dayName = regexp.MustCompile(`^(\d{4})M(\d\d)D(\d\d)$`)

// namedPeriod returns the last day of a period such as 2023M01, 1Q2023, 2023-S1 or 2021 [YR2021].
func namedPeriod(text string) (seconds int64, ok bool) {
	if name, code, found := strings.Cut(text, " ["); found && (code == "YR"+name+"]" || code == name+"]") {
		text = name // the World Bank's DataBank repeats the period as a code
	}
	if seconds, err := times.Date(dayName.ReplaceAllString(text, "$1-$2-$3")); err == nil {
		return seconds, true
	}
	text = chinesePeriods.Replace(text)
	for _, p := range periodNames {
		match := p.pattern.FindStringSubmatch(text)
		if match == nil {
			continue
		}
		year, _ := strconv.Atoi(match[p.pattern.SubexpIndex("year")]) // the patterns capture digits
		n, _ := strconv.Atoi(match[p.pattern.SubexpIndex("n")])
		if p.months == 0 {
			return weekEnd(year, n)
		}
		span, ok := times.Months(year, (n-1)*p.months+1, n*p.months)
		return span.Date(), ok
	}
	return 0, false
}

// weekEnd returns the Sunday of an ISO 8601 week. January 4 is always in the first week.
func weekEnd(year, week int) (seconds int64, ok bool) {
	sunday := func(year, week int) int64 {
		span, _ := times.Day(year, 1, 4)
		day := span.Date() / protocol.SecondsPerDay
		const firstSunday = 3 // of 1970
		return (day + ((firstSunday-day)%7+7)%7 + 7*int64(week-1)) * protocol.SecondsPerDay
	}
	seconds = sunday(year, week)
	return seconds, year >= 1 && year < protocol.MaxYear && week >= 1 && seconds < sunday(year+1, 1)
}

// Prefer adds a layout to the forms that a Layout without one reads. It has no effect on an
// explicit layout.
func (l *Layout) Prefer(layout string) error {
	other, err := ParseLayout(layout, l.Clock)
	if err == nil {
		l.preferred = &other
	}
	return err
}

// yearAndNumber matches a year and a quarter or month from two columns.
var yearAndNumber = regexp.MustCompile(`^\d{4} (?:0?[1-9]|1[0-2])$`)

// period reads a text that has none of the common forms. known is false if the text is not a period
// either, and err is set if it can be several.
func (l *Layout) period(text string) (_ Date, known bool, err error) {
	if l.preferred != nil {
		own := *l.preferred // copies of l share it
		own.Default = l.Default
		if found, err := own.parse(text); err == nil {
			return found, true, nil
		}
	}
	if seconds, ok := namedPeriod(text); ok {
		return Date{Seconds: seconds}, true, nil
	}
	switch {
	case yearAndNumber.MatchString(text):
		err = fmt.Errorf("%w: -date-layout 'YYYY Q' reads a year and a quarter, -date-layout 'YYYY M' a year and a month", times.ErrForm)
	case isDigits(text) && len(text) == len("45291"):
		if seconds, notDay := Serial(text, false); notDay == nil {
			err = fmt.Errorf("%w: if it is a spreadsheet day number, -date-layout days reads %s", times.ErrForm, Day(seconds))
		}
	case isDigits(text) && len(text) == len("1703980800000"):
		err = fmt.Errorf("%w: if it is milliseconds, -date-layout milliseconds reads it", times.ErrForm)
	case isDigits(text) && len(text) == len("202312"):
		err = fmt.Errorf("%w: it can be read as YYYYMM and YYMMDD: choose one with -date-layout", times.ErrForm)
	case strings.HasPrefix(text, "FY"):
		err = fmt.Errorf(`%w: a fiscal year can end in any month; if it ends in December, specify -date-layout "'FY'YYYY"`, times.ErrForm)
	}
	return Date{}, err != nil, err
}

// literal splits quoted text, such as 'FY', from the start of a layout.
func literal(layout string) (text, rest string, ok bool) {
	if layout[0] != '\'' {
		return "", layout, false
	}
	text, rest, ok = strings.Cut(layout[1:], "'")
	return text, rest, ok && text != ""
}
