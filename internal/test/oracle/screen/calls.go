package screen

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

// arguments are the forms of each function, as patterns over one letter per argument: e is an
// expression, k a text literal, p a number literal, s a span, n a whole number, v "every =", w
// "weight =", o asc or desc, t "ties =", and b "by =".
var arguments = map[string]string{
	"abs": "e", "sign": "e", "sqrt": "e", "ln": "e", "log": "e", "log10": "e", "exp": "e", "floor": "e", "ceil": "e", "round": "en?",
	"coalesce": "ee+", "if": "eee", "score": "e+", "days": "ee", "lower": "e", "of": "[ke]e",
	"ago": "es", "ahead": "es", "cagr": "es", "streak": "es", "yoy": "e", "qoq": "e", "sq": "e", "ttm": "e", "fy": "e",
	"ema": "esn?v?", "rma": "esn?v?", "slope": "esn?v?", "drawdown": "esn?v?", "argmax": "esn?v?t?", "argmin": "esn?v?t?",
	"wma": "esn?v?", "trend": "esn?v?", "rsquare": "esn?v?", "avedev": "esn?v?", "product": "esn?v?", "since": "esn?v?", "last": "esn?v?",
	"smooth": "eesn?v?", "midpct": "esn?v?|eb?", "stdevp": "esn?v?|eb?", "demean": "eb?", "mad": "eb?",
	"clip": "eee", "change": "es", "cross": "ees?", "eom": "es", "cumsum": "e",
	"cov": "eesn?v?", "beta": "eesn?v?", "corr": "eesn?v?|eeb?", "quantile": "epsn?v?|epb?",
	"min": "ee+|esn?v?|eb?", "max": "ee+|esn?v?|eb?", "mean": "esn?v?|ew?b?", "count": "esn?v?|e?b?",
	"sum": "esn?v?|eb?", "stdev": "esn?v?|eb?", "median": "esn?v?|eb?", "pct": "esn?v?|eb?",
	"rank": "eo?b?", "zscore": "eb?", "ntile": "epb?", "winsorize": "epb?", "residual": "eeb?",
}

// literalRanges are the least and largest literal argument of the functions that take one.
var literalRanges = map[string][2]float64{"quantile": {0, 1}, "winsorize": {0, 0.5}, "ntile": {1, 10_000}}

// call reads the arguments of a function, and checks that it takes them.
func (r *reader) call(name string) *term {
	r.expect("(")
	t := &term{what: name}
	if name == "date" || name == "tag" {
		t.text = r.text()
		r.expect(")")
		if name == "date" {
			day, err := time.Parse("2006-01-02", t.text)
			r.must(err == nil)
			t.value = float64(dayOf(day))
		}
		return t
	}
	r.must(arguments[name] != "")
	form := ""
	for r.peek() != ")" {
		if form != "" {
			r.expect(",")
		}
		form += r.argument(t, form)
	}
	r.expect(")")
	r.must(regexp.MustCompile("^(?:" + arguments[name] + ")$").MatchString(form))
	r.must(!t.last || t.isWindow() && t.every.n == 0)
	if t.last = t.last || name == "eom"; name == "cross" && t.span.n == 0 {
		t.span = span{1, "d"}
	}
	return t
}

func (r *reader) text() string {
	word := r.take()
	r.must(word[0] == '"')
	return r.unquote(word)
}

// named accepts "word =".
func (r *reader) named(word string) bool {
	if len(r.words) < 2 || r.words[0] != word || r.words[1] != "=" {
		return false
	}
	r.words = r.words[2:]
	return true
}

// argument reads one argument and returns its letter.
func (r *reader) argument(t *term, before string) string {
	limits, takesLiteral := literalRanges[t.what]
	switch {
	case t.what == "of" && before == "" && strings.HasPrefix(r.peek(), `"`):
		t.text = r.text()
		return "k"
	case takesLiteral && before == "e":
		word := r.take()
		r.must(numberForm.MatchString(word))
		t.value = r.number(word)
		r.must(t.value >= limits[0] && t.value <= limits[1] && (t.what != "ntile" || t.value == float64(int(t.value))))
		return "p"
	case r.peek() == "last" && len(r.words) > 1 && spanForm.MatchString(r.words[1]):
		r.take()
		t.span, t.last = r.span(), true
		return "s"
	case spanForm.MatchString(r.peek()):
		t.span = r.span()
		return "s"
	case r.peek() == "asc" || r.peek() == "desc":
		t.asc = r.take() == "asc"
		return "o"
	case r.named("by"):
		by := r.or()
		if by.what == "tag" || by.what == "name" && by.table == "" && !by.exact && (by.text == "category" || by.text == "status") {
			t.by = by
		} else {
			t.args, t.keyed = append(t.args, by), true
		}
		return "b"
	case t.span.n > 0 && r.named("ties"):
		t.text = r.take()
		r.must(t.text == "first" || t.text == "last")
		return "t"
	case t.span.n > 0 && r.named("every"):
		t.every = r.span()
		return "v"
	case t.what == "mean" && before == "e" && r.named("weight"):
		t.args = append(t.args, r.or())
		return "w"
	case t.span.n > 0 || t.what == "round" && before == "e":
		sign := 1
		if t.what == "round" && r.accept("-") != "" {
			sign = -1
		}
		n := r.number(r.take())
		r.must(n == float64(int(n)) && (t.span.n > 0 && n >= 1 || t.what == "round" && n <= 15))
		count := sign * int(n)
		t.count = &count
		return "n"
	}
	t.args = append(t.args, r.or())
	return "e"
}

// overTime reports whether a term is a function over time.
func (t *term) overTime() bool {
	return t.what != "name" && t.span.n > 0 || slices.Contains([]string{"yoy", "qoq", "sq", "ttm", "fy", "cumsum"}, t.what)
}

// overUniverse reports whether a term is a function across the universe.
func (t *term) overUniverse() bool {
	scalar := (t.what == "min" || t.what == "max") && len(t.args) > 1 && !t.keyed
	return strings.HasSuffix(arguments[t.what], "b?") && !t.overTime() && !scalar
}

func (t *term) isWindow() bool { return t.overTime() && strings.Contains(arguments[t.what], "v?") }

// step returns the distance between the steps of a function over time.
func (t *term) step() span {
	switch {
	case t.last:
		return span{}
	case t.what == "yoy":
		return span{1, "y"}
	case t.what == "qoq":
		return span{1, "q"}
	case t.every.n > 0:
		return t.every
	case t.isWindow():
		return span{1, t.span.unit}
	}
	return t.span
}

// Check returns an error if the functions of an expression do not suit the tables that they read.
// Its names must exist. Check also fits the expression's windows to the tables of events.
func (w *World) Check(e *Expression) error {
	w.markEvents(e.root)
	err := w.check(e.root)
	if err == nil && w.lengths(e.root).misread {
		return errMisread
	}
	return err
}

func (w *World) check(t *term) error {
	for _, arg := range t.args {
		if err := w.check(arg); err != nil {
			return err
		}
	}
	if key := t.key(); key != nil && !w.suitsAsKey(key) {
		return fmt.Errorf("of: %s gives no key", key.what)
	}
	if t.what == "of" && t.key() == nil && w.Find(t.text) == nil {
		return fmt.Errorf("of: unknown subject %q", t.text)
	}
	if t.what == "of" && slices.ContainsFunc(t.args, w.usesUniverse) {
		return fmt.Errorf("%s: a universe function inside", t.what)
	}
	if !t.overTime() {
		return nil
	}
	if problem := w.misfit(t); problem != "" {
		return fmt.Errorf("%s: %s", t.what, problem)
	}
	return nil
}

func (w *World) usesUniverse(t *term) bool {
	if column := w.column(t, ""); column != nil {
		return w.usesUniverse(column)
	}
	return t.overUniverse() || slices.ContainsFunc(t.args, w.usesUniverse)
}

// misfit returns why a function over time does not suit its clock, or "".
func (w *World) misfit(t *term) string {
	clock, step := w.clock(t), t.step()
	cadence, calendar := w.Cadences[clock], w.isCalendarWindow(t)
	switch {
	case t.what == "sq" || t.what == "ttm":
		x := t.args[0]
		if kind := w.Tables[clock][x.text]; x.what != "name" || cadence != Quarterly || kind != "ytd" && kind != "flow" {
			return "expected a flow or ytd indicator of a quarterly table"
		}
	case t.what == "eom" && t.span.months() == 0, (t.span.unit == "d" || t.span.unit == "w") && !t.last && (cadence != Daily || t.what == "cagr"):
		return "a span in days or weeks"
	case t.every.n > 0 && (t.span.unit == "w") != (t.every.unit == "w"):
		return "weeks are mixed with another unit"
	case t.every.n > 0 && ((t.span.unit == "d") != (t.every.unit == "d") || t.span.length()%t.every.length() != 0):
		return "every does not divide the span"
	case cadence == Quarterly && step.months()%3 != 0:
		return "the step is no whole number of quarters"
	case calendar && (t.what == "ema" || t.what == "rma"):
		return "the number of values is not fixed"
	case t.count != nil && (*t.count > 36525 || !calendar && *t.count > t.span.length()/step.length()):
		return "the least count exceeds the window"
	}
	return ""
}
