package conf

import (
	"fmt"
	"math"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// setting connects a key to the field with its value.
type setting interface {
	set(text string) bool // parses text into the field, or leaves the field and returns false
	text() string         // the value in the form of a file; set(text()) changes nothing
	valid() bool          // the value is within its bounds
	expect() string       // what set and valid accept, for errors: "a port: ..."
}

// Port is a TCP port to listen on.
type Port int

// The two values that are not port numbers.
const (
	PortAny Port = 0  // any free port
	PortOff Port = -1 // no listener
)

// On reports whether there is a listener.
func (p Port) On() bool { return p >= 0 }

// Fixed reports whether the port is a number, so that others can know it before the program runs.
func (p Port) Fixed() bool { return p > PortAny }

// Addr returns host:port to listen on.
func (p Port) Addr(host string) string { return net.JoinHostPort(host, strconv.Itoa(int(p))) }

// String returns the port in the form of a file: its number, or "off".
func (p Port) String() string {
	if p == PortOff {
		return "off"
	}
	return strconv.Itoa(int(p))
}

type portSetting struct{ p *Port }

func (p portSetting) set(text string) bool {
	if text == "off" {
		*p.p = PortOff
		return true
	}
	n, ok := parseCount(text)
	if !ok || n > math.MaxUint16 {
		return false
	}
	*p.p = Port(n)
	return true
}
func (p portSetting) text() string   { return p.p.String() }
func (p portSetting) valid() bool    { return *p.p >= PortOff && *p.p <= math.MaxUint16 }
func (p portSetting) expect() string { return "a port: 1 to 65535, 0 = any free one, or off" }

// parseCount reads a decimal number without sign.
func parseCount(text string) (int64, bool) {
	n, err := strconv.ParseUint(text, 10, 63)
	return int64(n), err == nil
}

// countSetting is a whole number within bounds.
type countSetting struct {
	p        *int
	min, max int
}

func (c countSetting) set(text string) bool {
	n, ok := parseCount(text)
	if ok {
		*c.p = int(n)
	}
	return ok
}
func (c countSetting) text() string { return strconv.Itoa(*c.p) }
func (c countSetting) valid() bool  { return *c.p >= c.min && *c.p <= c.max }
func (c countSetting) expect() string {
	return fmt.Sprintf("an integer from %d to %d", c.min, c.max)
}

// sizeUnits are the units of a size, greatest first, binary ones before decimal ones. A number
// without a unit counts bytes.
var sizeUnits = []struct {
	name  string
	bytes int64
}{
	{"TiB", 1 << 40}, {"GiB", 1 << 30}, {"MiB", 1 << 20}, {"KiB", 1 << 10},
	{"TB", 1e12}, {"GB", 1e9}, {"MB", 1e6}, {"kB", 1e3}, {"B", 1},
}

// sizeSetting is a number of bytes within bounds.
type sizeSetting struct {
	p        *int64
	min, max int64
}

func (s sizeSetting) set(text string) bool {
	n, ok := parseSize(text)
	if ok {
		*s.p = n
	}
	return ok
}
func (s sizeSetting) text() string { return formatSize(*s.p) }
func (s sizeSetting) valid() bool  { return *s.p >= s.min && *s.p <= s.max }
func (s sizeSetting) expect() string {
	return fmt.Sprintf("a size from %s to %s: bytes, or with a unit as in 64KiB, 256MiB, 1GB",
		formatSize(s.min), formatSize(s.max))
}

// parseSize reads "268435456", "256MiB" or "256 MiB"; the case of the unit does not matter.
func parseSize(text string) (int64, bool) {
	digits := strings.TrimRightFunc(text, func(r rune) bool { return r < '0' || r > '9' })
	factor := int64(1)
	if unit := strings.TrimSpace(text[len(digits):]); unit != "" {
		factor = 0
		for _, u := range sizeUnits {
			if strings.EqualFold(unit, u.name) {
				factor = u.bytes
			}
		}
	}
	n, ok := parseCount(digits)
	if !ok || factor == 0 || n > math.MaxInt64/factor {
		return 0, false
	}
	return n * factor, true
}

// formatSize returns n in the greatest binary unit that divides it.
func formatSize(n int64) string {
	for _, u := range sizeUnits[:4] {
		if n >= u.bytes && n%u.bytes == 0 {
			return strconv.FormatInt(n/u.bytes, 10) + u.name
		}
	}
	return strconv.FormatInt(n, 10)
}

// timeSetting is a length of time within bounds.
type timeSetting struct {
	p        *time.Duration
	bare     string // unit of a number without one: "s" or "m"
	min, max time.Duration
}

func (t timeSetting) set(text string) bool {
	if _, err := strconv.ParseFloat(text, 64); err == nil {
		text += t.bare
	}
	d, err := time.ParseDuration(text)
	if err == nil {
		*t.p = d
	}
	return err == nil
}
func (t timeSetting) text() string { return formatTime(*t.p) }
func (t timeSetting) valid() bool  { return *t.p >= t.min && *t.p <= t.max }
func (t timeSetting) expect() string {
	bare := map[string]string{"s": "seconds", "m": "minutes"}[t.bare]
	return fmt.Sprintf("a duration from %s to %s: %s, or with a unit as in 250ms, 10s, 5m, 1h30m",
		formatTime(t.min), formatTime(t.max), bare)
}

// formatTime returns d without the zero units of time.Duration: 5m, not 5m0s.
func formatTime(d time.Duration) string {
	text := d.String()
	if strings.HasSuffix(text, "m0s") {
		text = strings.TrimSuffix(text, "0s")
	}
	if strings.HasSuffix(text, "h0m") {
		text = strings.TrimSuffix(text, "0m")
	}
	return text
}

type boolSetting struct{ p *bool }

func (b boolSetting) set(text string) bool {
	if text != "true" && text != "false" {
		return false
	}
	*b.p = text == "true"
	return true
}
func (b boolSetting) text() string { return strconv.FormatBool(*b.p) }
func (b boolSetting) valid() bool  { return true }
func (b boolSetting) expect() string {
	return "true or false"
}

// choiceSetting is one of several words.
type choiceSetting[T ~string] struct {
	p  *T
	of []T
}

func (c choiceSetting[T]) set(text string) bool {
	if !slices.Contains(c.of, T(text)) {
		return false
	}
	*c.p = T(text)
	return true
}
func (c choiceSetting[T]) text() string { return string(*c.p) }
func (c choiceSetting[T]) valid() bool  { return slices.Contains(c.of, *c.p) }
func (c choiceSetting[T]) expect() string {
	words := make([]string, len(c.of))
	for i, w := range c.of {
		words[i] = string(w)
	}
	return "one of " + strings.Join(words, ", ")
}

// textSetting is a line of text.
type textSetting struct {
	p        *string
	required bool
	what     string // "a file", "host:port"
}

func (t textSetting) set(text string) bool {
	*t.p = text
	return true
}
func (t textSetting) text() string { return *t.p }
func (t textSetting) valid() bool  { return isLine(*t.p) && (*t.p != "" || !t.required) }
func (t textSetting) expect() string {
	return t.what + ": UTF-8 without control characters, and without both kinds of quotation marks"
}

// isLine reports whether text fits on one line of a file, if necessary within one kind of quotation
// marks.
func isLine(text string) bool {
	return utf8.ValidString(text) && !strings.ContainsFunc(text, unicode.IsControl) &&
		!(strings.Contains(text, `"`) && strings.Contains(text, "'"))
}

// addrsSetting is a list of host:port, separated by commas; it may be empty if none is set.
type addrsSetting struct {
	p    *[]string
	none bool
}

func (a addrsSetting) set(text string) bool {
	var list []string
	for item := range strings.SplitSeq(text, ",") {
		if item = strings.TrimSpace(item); item != "" {
			list = append(list, item)
		}
	}
	*a.p = list
	return true
}
func (a addrsSetting) text() string { return strings.Join(*a.p, ", ") }
func (a addrsSetting) expect() string {
	if a.none {
		return "comma-separated host:port, or empty"
	}
	return "one or more host:port, comma-separated"
}
func (a addrsSetting) valid() bool {
	return (a.none || len(*a.p) > 0) && !slices.ContainsFunc(*a.p, func(text string) bool { return !isAddr(text) })
}

// isAddr reports whether text is host:port with a host and a port that others can dial.
func isAddr(text string) bool {
	host, port, err := net.SplitHostPort(text)
	n, ok := parseCount(port)
	return err == nil && host != "" && !strings.ContainsAny(host, " \t\"'`;#/") && isLine(host) &&
		ok && n > 0 && n <= math.MaxUint16
}

// addrSetting is one host:port, or nothing.
type addrSetting struct{ p *string }

func (a addrSetting) set(text string) bool {
	*a.p = text
	return true
}
func (a addrSetting) text() string   { return *a.p }
func (a addrSetting) valid() bool    { return *a.p == "" || isAddr(*a.p) }
func (a addrSetting) expect() string { return "host:port, or empty" }
