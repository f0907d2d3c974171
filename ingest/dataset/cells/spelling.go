package cells

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Suffix selects the meaning of letters that can be either a scale or observation flags: "1.5 b" is
// 1.5 billion in a report, and 1.5 after a break in the series in Eurostat's files.
type Suffix string

// The values of Suffix. With the zero value an ambiguous suffix is an error.
const (
	SuffixFlags Suffix = "flags"
	SuffixScale Suffix = "scale"
)

// spelling is a number separated from the signs and words around it.
type spelling struct {
	number   string // digits and separators
	power    int    // of ten
	unit     int    // the power of ten of a fraction such as basis points
	scale    string
	currency string
	sign     byte // '+', '-' or 0
	percent  bool
	flagged  bool
	detached bool // a space precedes the scale
	joined   bool // the currency follows a letter without a space
	german   bool // the scale is one of a language with decimal commas
}

// scales are the words for powers of ten after a number. A word precedes those that end it.
var scales = []struct {
	word  string
	power int
}{
	{"万亿", 12}, {"千亿", 11}, {"百亿", 10}, {"十亿", 9}, {"千万", 7}, {"百万", 6}, {"亿", 8}, {"万", 4}, {"千", 3},
	{"萬億", 12}, {"千萬", 7}, {"百萬", 6}, {"億", 8}, {"萬", 4},
}

// latinScales are the scale words of English, in lower case.
var latinScales = map[string]int{
	"k": 3, "thousand": 3, "lakh": 5, "m": 6, "mm": 6, "mn": 6, "mln": 6, "million": 6, "crore": 7,
	"b": 9, "bn": 9, "bln": 9, "billion": 9, "t": 12, "tn": 12, "trillion": 12,
}

// currencies are the currency names that are not a single symbol. A name precedes those that end
// it.
var currencies = strings.Fields("US$ HK$ NT$ NZ$ CA$ AU$ A$ C$ R$ S$ CN¥ JP¥ USD EUR GBP JPY CNY RMB HKD CHF CAD AUD INR KRW SGD TWD " +
	"SEK NOK DKK PLN BRL Rs. 人民币 美元 港元 港币 欧元 日元 元 円")

// pointCurrencies are written with a decimal point wherever they are at home.
var pointCurrencies = strings.Fields("$ US$ USD £ GBP ¥ ￥ ₹ 元 美元 港元")

// flagLetters are Eurostat's observation flags, such as p for provisional and e for estimated.
const flagLetters = "bcdefimnprsuz"

// narrow maps full-width forms and typographic minus signs to ASCII.
func narrow(r rune) rune {
	switch {
	case r >= '！' && r <= '～':
		return r - '！' + '!'
	case r == '\u2212' || r == '\u2013':
		return '-'
	}
	return r
}

// peel separates a number from its sign, brackets, currency, scale, percent sign and flags. Each
// may occur once; a second one stays in the number, which makes it invalid.
func (n *Numbers) peel(text string) (spelling, error) {
	s := spelling{number: strings.Map(narrow, text)}
	if err := n.cutFlags(&s); err != nil {
		return s, err
	}
	for s.cutSign() || s.cutCurrency() || s.cutPercent() || s.cutUnit() || s.cutScale(n.Suffix) {
		s.number = strings.TrimSpace(s.number)
	}
	return s, nil
}

// cutFlags removes observation flags: "4.8 p", ": c" or "4.8 (ep)".
func (n *Numbers) cutFlags(s *spelling) error {
	at := strings.LastIndexByte(s.number, ' ')
	if at < 0 || n.Suffix == SuffixScale {
		return nil
	}
	value, word := strings.TrimSpace(s.number[:at]), s.number[at+1:]
	letters := word
	if len(word) > 2 && word[0] == '(' && word[len(word)-1] == ')' {
		letters = word[1 : len(word)-1]
	}
	const maxFlags = 4
	if letters == "" || len(letters) > maxFlags || strings.Trim(letters, flagLetters) != "" {
		return nil
	}
	missing := n.IsMissing(value)
	if fractionUnits[word] != 0 && !missing && n.Suffix != SuffixFlags {
		return nil
	}
	if !missing && (value == "" || strings.Trim(value, "+-0123456789.,' ") != "") {
		return nil
	}
	// Abbreviations of million, milliard, billion and crore consist of flag letters too.
	scaleLike := letters[0] == 'm' || slices.Contains([]string{"b", "bn", "bi", "cr"}, letters)
	if scaleLike && !missing && n.Suffix != SuffixFlags {
		return fmt.Errorf("%w: %q can be a scale (-suffix scale) or an observation flag (-suffix flags)", ErrTwoNumbers, letters)
	}
	s.number, s.flagged = value, true
	return nil
}

// cutSign removes a leading sign, a trailing minus, or the brackets of a negative amount.
func (s *spelling) cutSign() bool {
	text, last := s.number, len(s.number)-1
	switch {
	case s.sign != 0 || last < 1 || text == "--":
		return false
	case text[0] == '-' || text[0] == '+':
		s.sign, s.number = text[0], text[1:]
	case text[0] == '(' && text[last] == ')':
		s.sign, s.number = '-', text[1:last]
	case text[last] == '-' && isDigit(text[last-1]):
		s.sign, s.number = '-', text[:last]
	}
	return s.sign != 0
}

// cutCurrency removes a currency from either end. A cent sign is also a scale, so it stays.
func (s *spelling) cutCurrency() bool {
	if s.currency != "" || s.number == "" || isDigit(s.number[0]) && isDigit(s.number[len(s.number)-1]) {
		return false
	}
	cut := func(name string) bool {
		rest, ok := strings.CutPrefix(s.number, name)
		if !ok {
			rest, ok = strings.CutSuffix(s.number, name)
			s.joined = ok && strings.TrimRightFunc(rest, unicode.IsLetter) != rest
		}
		if ok {
			s.number, s.currency = rest, name
		}
		return ok
	}
	if slices.ContainsFunc(currencies, cut) {
		return true
	}
	first, _ := utf8.DecodeRuneInString(s.number)
	last, _ := utf8.DecodeLastRuneInString(s.number)
	for _, r := range []rune{first, last} {
		if unicode.Is(unicode.Sc, r) && r != '¢' && r != '￠' {
			return cut(string(r))
		}
	}
	return false
}

func (s *spelling) cutPercent() bool {
	if s.percent || s.unit != 0 {
		return false
	}
	s.number, s.percent = strings.CutSuffix(s.number, "%")
	return s.percent
}

// cutScale removes a word for a power of ten.
func (s *spelling) cutScale(suffix Suffix) bool {
	if s.scale != "" || s.number == "" || isDigit(s.number[len(s.number)-1]) {
		return false
	}
	for _, scale := range scales {
		if rest, ok := strings.CutSuffix(s.number, scale.word); ok {
			s.number, s.scale, s.power = rest, scale.word, scale.power
			return true
		}
	}
	text, dotted := strings.CutSuffix(s.number, ".")
	rest := strings.TrimRightFunc(text, func(r rune) bool { return r < utf8.RuneSelf && unicode.IsLetter(r) })
	word := text[len(rest):]
	power, german := germanScales[strings.ToLower(word)]
	if dotted && !german {
		return false
	}
	ok := german
	if !ok {
		power, ok = latinScales[strings.ToLower(word)]
	}
	if word == "t" || word == "mm" { // without a currency these are as likely tonnes and millimetres
		ok = s.currency != "" || suffix == SuffixScale
	}
	// A ticker such as 7203.T is not a number.
	if rest = strings.TrimSpace(rest); !ok || rest == "" || !isDigit(rest[len(rest)-1]) && rest[len(rest)-1] != ')' {
		return false
	}
	s.detached = len(rest)+len(word) < len(text)
	if strings.EqualFold(word, "t") && s.isThousandPrefix() {
		power, german = 3, true
	}
	s.number, s.scale, s.power, s.german = rest, word, power, german
	return true
}

func isDigit(c byte) bool { return c >= '0' && c <= '9' }

// value returns the number for its digits with a decimal point. The scale becomes an exponent, so
// that the result is rounded once.
func (s *spelling) value(digits string) (float64, bool) {
	if digits[0] == '-' || digits[0] == '+' {
		return 0, false
	}
	if s.power != 0 {
		digits += "e" + strconv.Itoa(s.power)
	}
	v, ok := plain(digits)
	if s.sign == '-' {
		v = -v
	}
	return v, ok
}

// pointMayGroup reports whether the point in 1.234 may be a thousands separator.
func (s *spelling) pointMayGroup(foreign bool) bool {
	switch {
	case s.percent || s.scale != "" && s.scale[0] >= utf8.RuneSelf || !grouped(s.number):
		return false
	case s.german || s.currency != "" && !slices.Contains(pointCurrencies, s.currency):
		return true
	}
	return foreign
}
