package screen

import (
	"fmt"
	"math/big"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// term is a part of an expression.
type term struct {
	what  string // an operator, the name of a function, or "number", "text", "date", "nothing", "name", "tag"
	args  []*term
	text  string // of a text, a name, a kind of tag or the subject of of()
	table string
	exact bool    // the name stands in backquotes
	value float64 // of a number or date; the literal argument of quantile, ntile and winsorize
	span  span
	every span
	last  bool
	count *int
	asc   bool
	by    *term
	keyed bool // the last of args stands after "by ="
}

// words cuts a text: numbers with what sticks to them, texts, quoted names, names, symbols.
var words = regexp.MustCompile(`^(?:[ \t\r\n]+|[0-9]+(?:\.[0-9]+)?(?:[eE][+-]?[0-9]+)?[\pL\p{Nd}_]*%?|"(?:[^"]|"")*"|` + "`(?:[^`]|``)*`" +
	`|[\pL_][\pL\p{Nd}_]*|\|\||&&|==|!=|<>|<=|>=|[-!=<>+*/^(),.])`)

var (
	spanForm   = regexp.MustCompile(`^([0-9]+)([dwmqy])$`)
	numberForm = regexp.MustCompile(`^[0-9]+(?:\.[0-9]+)?(?:[eE][+-]?[0-9]+)?%?$`)
	nameForm   = regexp.MustCompile(`^[\pL_]`)
	keywords   = strings.Fields("or and not in between is missing has contains starts_with ends_with within by asc desc")
	synonyms   = map[string]string{"||": "or", "&&": "and", "!": "not", "==": "=", "<>": "!="}
)

// reader reads words; it panics with a refusal, which Parse returns.
type reader struct {
	words   []string
	mistake string
}

type refusal string

// Expression is a parsed text.
type Expression struct{ root *term }

// Parse reads a text by the grammar of the page. It knows no limits.
func Parse(text string) (*Expression, error) { return parse(text, "") }

func parse(text, mistake string) (e *Expression, err error) {
	defer func() {
		if r, ok := recover().(refusal); ok {
			err = fmt.Errorf("refused: %s", string(r))
		}
	}()
	r := &reader{mistake: mistake}
	for text != "" {
		word := words.FindString(text)
		if word == "" {
			panic(refusal(text))
		}
		text = text[len(word):]
		if word = strings.Trim(word, " \t\r\n"); word != "" {
			if same, ok := synonyms[word]; ok {
				word = same
			}
			r.words = append(r.words, word)
		}
	}
	root := r.or()
	r.must(len(r.words) == 0)
	return &Expression{root}, nil
}

func (r *reader) must(ok bool) {
	if !ok {
		panic(refusal(strings.Join(r.words, " ")))
	}
}

func (r *reader) peek() string {
	if len(r.words) == 0 {
		return ""
	}
	return r.words[0]
}

func (r *reader) take() string {
	word := r.peek()
	r.must(word != "")
	r.words = r.words[1:]
	return word
}

func (r *reader) accept(options ...string) string {
	if len(r.words) > 0 && slices.Contains(options, r.words[0]) {
		return r.take()
	}
	return ""
}

func (r *reader) expect(word string) { r.must(r.accept(word) != "") }

func (r *reader) or() *term {
	t := r.and()
	for r.accept("or") != "" {
		t = &term{what: "or", args: []*term{t, r.and()}}
	}
	return t
}

func (r *reader) and() *term {
	t := r.not()
	for r.accept("and") != "" {
		t = &term{what: "and", args: []*term{t, r.not()}}
	}
	return t
}

func (r *reader) not() *term {
	if r.accept("not") != "" {
		return &term{what: "not", args: []*term{r.not()}}
	}
	return r.comparison()
}

func (r *reader) comparison() *term {
	t := r.sum()
	if op := r.accept("=", "!=", "<", "<=", ">", ">=", "has", "contains", "starts_with", "ends_with"); op != "" {
		return &term{what: op, args: []*term{t, r.sum()}}
	}
	if r.accept("is") != "" {
		not := r.accept("not") != ""
		r.expect("missing")
		return negated(not, &term{what: "missing", args: []*term{t}})
	}
	not := r.accept("not") != ""
	if r.accept("between") != "" {
		from := r.sum()
		r.expect("and")
		return negated(not, &term{what: "between", args: []*term{t, from, r.sum()}})
	}
	if r.accept("in") != "" {
		r.expect("(")
		in := &term{what: "in", args: []*term{t, r.sum()}}
		for r.accept(",") != "" {
			in.args = append(in.args, r.sum())
		}
		r.expect(")")
		return negated(not, in)
	}
	r.must(!not)
	return t
}

func negated(not bool, t *term) *term {
	if not {
		return &term{what: "not", args: []*term{t}}
	}
	return t
}

func (r *reader) sum() *term {
	t := r.product()
	for op := r.accept("+", "-"); op != ""; op = r.accept("+", "-") {
		t = &term{what: op, args: []*term{t, r.product()}}
	}
	return t
}

func (r *reader) product() *term {
	t := r.signed()
	for op := r.accept("*", "/"); op != ""; op = r.accept("*", "/") {
		t = &term{what: op, args: []*term{t, r.signed()}}
	}
	return t
}

func (r *reader) signed() *term {
	if r.accept("-") == "" {
		return r.power()
	}
	if r.mistake == "minus binds tighter than power" && r.peek() != "-" {
		t := &term{what: "negate", args: []*term{r.value()}}
		for r.accept("^") != "" {
			t = &term{what: "^", args: []*term{t, r.signed()}}
		}
		return t
	}
	return &term{what: "negate", args: []*term{r.signed()}}
}

func (r *reader) power() *term {
	t := r.value()
	for r.mistake == "power is left-associative" && r.accept("^") != "" {
		var exponent *term
		if r.accept("-") != "" {
			exponent = &term{what: "negate", args: []*term{r.value()}}
		} else {
			exponent = r.value()
		}
		t = &term{what: "^", args: []*term{t, exponent}}
	}
	if r.accept("^") != "" {
		return &term{what: "^", args: []*term{t, r.signed()}}
	}
	return t
}

func (r *reader) value() *term {
	word := r.take()
	switch {
	case word == "(":
		t := r.or()
		r.expect(")")
		return t
	case word[0] == '"':
		return &term{what: "text", text: r.unquote(word)}
	case numberForm.MatchString(word):
		return &term{what: "number", value: r.number(word)}
	case word[0] == '`':
		return r.name(r.unquote(word), true)
	case word == "missing":
		return &term{what: "nothing"}
	}
	r.must(nameForm.MatchString(word) && !slices.Contains(keywords, word))
	if r.peek() == "(" {
		return r.call(word)
	}
	return r.name(word, false)
}

func (r *reader) unquote(word string) string {
	r.must(len(word) > 2)
	mark := word[:1]
	return strings.ReplaceAll(word[1:len(word)-1], mark+mark, mark)
}

// number returns the nearest float64 to a decimal number.
func (r *reader) number(word string) float64 {
	digits, percent := strings.CutSuffix(word, "%")
	exact, ok := new(big.Rat).SetString(digits)
	r.must(ok)
	if percent {
		exact.Quo(exact, big.NewRat(100, 1))
	}
	value, _ := exact.Float64()
	r.must(value <= 1.7976931348623157e308)
	return value
}

func (r *reader) name(first string, exact bool) *term {
	t := &term{what: "name", text: first, exact: exact}
	if r.accept(".") == "" {
		return t
	}
	t.table, t.exact = first, false
	word := r.take()
	if word[0] == '`' {
		t.text = r.unquote(word)
	} else {
		r.must(nameForm.MatchString(word) && !slices.Contains(keywords, word))
		t.text = word
	}
	if r.accept("within") != "" {
		t.span = r.span()
	}
	return t
}

func (r *reader) span() span {
	s, ok := parseSpan(r.take())
	r.must(ok && s.n > 0)
	return s
}

// parseSpan reads a span of at most 100 years.
func parseSpan(word string) (s span, ok bool) {
	parts := spanForm.FindStringSubmatch(word)
	if parts == nil {
		return s, false
	}
	n, err := strconv.Atoi(parts[1])
	s = span{n, parts[2]}
	return s, err == nil && n <= 36525 && s.months() <= 1200 && (s.unit != "w" || 7*n <= 36525)
}
