package cells

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Layout reads the dates of a column. The zero value reads all forms of package times, and others
// that have one meaning only: see common.
type Layout struct {
	parts  []part // nil = any form
	unit   time.Duration
	days   bool
	recent int // the last of common that read a text
	Clock

	preferred *Layout // see Prefer
	needsQ    bool    // a quarter without its letter could be a month
}

// Clock says what dates leave out.
type Clock struct {
	// Pivot is the first two-digit year of the 1900s; 0 = 69.
	Pivot int
	// Zone is that of times of day without one; nil = not said, and such a time is refused by the
	// zero Layout and UTC in others.
	Zone *time.Location
	// Default stands in for a nil Zone, but only for wall-clock times.
	Default *time.Location

	exact bool // midnight in another zone than UTC is that instant, not a calendar day
}

// defaultPivot is that of time.Parse and of POSIX.
const defaultPivot = 69

// part is a part of a layout: a token, or text that stands there as it is.
type part struct {
	token string
	text  string
}

// tokens are what a layout is made of beside other text, longer ones first.
var tokens = []string{"YYYY", "YY", "MMM", "MM", "M", "DD", "D", "hh", "h", "mm", "ss", "Q", "Z"}

// Forms of numbers that count from a day.
const (
	secondsLayout = "seconds"
	millisLayout  = "milliseconds"
	daysLayout    = "days" // of a spreadsheet
)

// ParseLayout reads a layout such as YYYY-MM-DD, DD.MM.YY, D-MMM-YYYY, YYYYMMDDhhmmss or seconds.
// An empty one stands for all forms of package times.
func ParseLayout(text string, c Clock) (Layout, error) {
	l := Layout{Clock: c}
	switch text {
	case "":
		return l, nil
	case secondsLayout:
		l.unit = time.Second
		return l, nil
	case millisLayout:
		l.unit = time.Millisecond
		return l, nil
	case daysLayout:
		l.days = true
		return l, nil
	}
	has := map[byte]bool{}
	for rest := text; rest != ""; {
		token := tokenOf(rest)
		if text, after, ok := literal(rest); ok {
			l.parts, rest = append(l.parts, part{text: text}), after
			continue
		}
		if token == "" {
			end := 1
			for end < len(rest) && rest[end]&0xc0 == 0x80 {
				end++
			}
			if !between(rest[:end]) {
				return Layout{}, unknownLayout(text, rest)
			}
			l.parts = append(l.parts, part{text: rest[:end]})
			rest = rest[end:]
			continue
		}
		if has[token[0]] {
			return Layout{}, unknownLayout(text, rest)
		}
		has[token[0]] = true
		l.parts = append(l.parts, part{token: token})
		rest = rest[len(token):]
	}
	if !has['Y'] && !has['h'] || has['D'] && !has['M'] || has['Q'] && has['M'] || (has['m'] || has['s']) && !has['h'] ||
		has['Y'] && has['h'] && !has['D'] {
		return Layout{}, fmt.Errorf("layout %q: it needs a year; a day also needs a month, and a time of day needs a day", text)
	}
	return l, nil
}

// tokenOf returns the token that a text begins with; "" = none.
func tokenOf(text string) string {
	for _, token := range tokens {
		if strings.HasPrefix(text, token) {
			return token
		}
	}
	return ""
}

// between reports whether a character may stand between tokens.
func between(char string) bool { return char[0] >= 0x80 || strings.Contains("-./:, T[]()", char) }

func unknownLayout(text, rest string) error {
	return fmt.Errorf("layout %q: unknown element %q; expected YYYY or YY, MM, M or MMM, DD or D, Q, hh or h, mm, ss, Z, separated by - "+
		". / : , T, brackets, a space, non-ASCII letters or 'quoted text', or seconds, milliseconds or days; the formats accepted without a "+
		"layout are: %s", text, rest, times.Forms)
}

// common are layouts whose texts have one meaning only. Those that have several, such as
// 03/04/2023, need a layout.
var common = sync.OnceValue(func() []Layout {
	var list []Layout
	for _, text := range []string{"YYYY/M/D", "YYYY-M-D", "YYYY.M.D", "YYYY年M月D日", "YYYY年M月", "YYYY年", "YYYY-M", "YYYY-Q", "YYYY Q",
		"Q YYYY", "Q-YYYY", "YYYY年Q", "D-MMM-YYYY", "D MMM YYYY", "MMM D, YYYY", "MMM D YYYY", "MMM YYYY", "MMM-YYYY", "YYYY MMM", "YYYY-MMM-D"} {
		l, err := ParseLayout(text, Clock{})
		if err != nil {
			panic("BUG: invalid constant layout: " + err.Error())
		}
		l.needsQ = true
		list = append(list, l)
	}
	return list
})

// parse reads a text.
func (l *Layout) parse(text string) (Date, error) {
	switch {
	case l.unit != 0:
		seconds, err := parseCount(text, int64(time.Second/l.unit))
		return l.fromUTC(seconds), err
	case l.days:
		wall, err := Serial(text, false)
		if err != nil {
			return Date{}, err
		}
		return l.fromLocal(wall)
	case l.parts == nil:
		return l.any(text)
	}
	d, ok := l.match(text)
	if !ok {
		if digits, ok := Whole(text); ok {
			return l.parse(digits)
		}
		return Date{}, ErrLayout
	}
	return l.seconds(&d)
}

// OfDay reports whether the layout is of times of day, without a date: Parse returns seconds since
// midnight.
func (l *Layout) OfDay() bool {
	for _, p := range l.parts {
		if p.token != "" && p.token[0] == 'Y' {
			return false
		}
	}
	return l.parts != nil
}

// ErrNoZone rejects a time of day that neither a file nor an option gives a zone.
var ErrNoZone = fmt.Errorf("%w: it has a time of day but no zone: specify one, such as -time-zone UTC or -time-zone Asia/Shanghai", times.ErrForm)

// any reads a text in any form that has one meaning.
func (l *Layout) any(text string) (Date, error) {
	seconds, err := times.Date(text)
	if err == nil && (len(text) > len("2023-12-31") || seconds%protocol.SecondsPerDay != 0) {
		return l.calendar(text, seconds)
	}
	if err == nil || errors.Is(err, times.ErrRange) {
		return Date{Seconds: seconds}, err
	}
	if digits, ok := Whole(text); ok {
		return l.any(digits)
	}
	if day, clock, ok := cutClock(text); ok {
		switch {
		case strings.Trim(clock, "0:.") == "": // a day, as programs write it that know only times
			return l.any(day)
		case l.wallZone() == nil:
			if layouts := suggestedLayouts(text); len(layouts) > 0 {
				return Date{}, fmt.Errorf("%w; then %s", ErrNoZone, options(layouts))
			}
			return Date{}, ErrNoZone
		}
		timed := Layout{Clock: l.Clock, parts: dayAndTime}
		if d, ok := timed.match(day + " " + clock[:min(len(clock), len("hh:mm:ss"))]); ok {
			return timed.seconds(&d)
		}
	}
	forms := common()
	for i := range forms {
		i = (i + l.recent) % len(forms)
		if d, ok := forms[i].match(text); ok {
			if found, err := forms[i].seconds(&d); err == nil {
				l.recent = i
				return found, nil
			}
		}
	}
	if found, known, err := l.period(text); known {
		return found, err
	}
	if layouts := suggestedLayouts(text); len(layouts) > 0 {
		return Date{}, fmt.Errorf("%w: %s", times.ErrForm, options(layouts))
	}
	return Date{}, err
}

// dayAndTime is the layout YYYY-MM-DD hh:mm:ss.
var dayAndTime = []part{{token: "YYYY"}, {text: "-"}, {token: "MM"}, {text: "-"}, {token: "DD"}, {text: " "}, {token: "hh"}, {text: ":"}, {token: "mm"},
	{text: ":"}, {token: "ss"}}

// cutClock splits 2023-12-31 16:00:00 or 2023-12-31T16:00:00.000 at its space or T.
func cutClock(text string) (day, clock string, ok bool) {
	const date = len("2023-12-31")
	if len(text) < date+len(" hh:mm:ss") || text[date] != ' ' && text[date] != 'T' || strings.Trim(text[date+1:], "0123456789:.") != "" {
		return "", "", false
	}
	return text[:date], text[date+1:], true
}

// parseCount reads how many units of time passed since 1970; perSecond is how many a second has.
func parseCount(text string, perSecond int64) (int64, error) {
	n, err := strconv.ParseInt(text, 10, 64)
	switch {
	case errors.Is(err, strconv.ErrRange):
		return 0, times.ErrRange
	case err != nil:
		if digits, ok := Whole(text); ok {
			return parseCount(digits, perSecond)
		}
		return 0, ErrLayout
	}
	return inRange(n / perSecond)
}

func inRange(seconds int64) (int64, error) {
	if seconds < protocol.MinTime || seconds > protocol.MaxTime {
		return 0, times.ErrRange
	}
	return seconds, nil
}

// Serial reads the day number of a spreadsheet, with the time of day as its fraction. Workbooks
// that were made on old Macintoshes count from 1904.
func Serial(text string, from1904 bool) (int64, error) {
	const epoch, later, last = 25_569, 1_462, 2_958_465 // 1970-01-01, 1904-01-01 and 9999-12-31
	days, ok := plain(text)
	if from1904 {
		days += later
	}
	if !ok || days < 61 || days > last+1 { // before that day spreadsheets count a leap day too many
		return 0, ErrLayout
	}
	whole := int64(days)
	second := int64((days-float64(whole))*protocol.SecondsPerDay + 0.5)
	return inRange((whole-epoch)*protocol.SecondsPerDay + second)
}
