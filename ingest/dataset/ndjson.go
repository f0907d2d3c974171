package dataset

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/internal/data/jsonscan"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// ndjsonSource reads one JSON object a line, with the names of canonical CSV. Values are numbers;
// report_date and declare_date are texts in any form of package times, or UTC seconds; topics and
// tags are lists of texts, or one text with ; between several. null and an empty text are
// "no value", and so is an absent name without SourceOptions.MarksAbsent.
type ndjsonSource struct {
	// badValue is the first error of the line after which its identity can still be read.
	badValue error

	assembler
	input   Input
	size    int64
	scan    *scanner
	actions map[string]*action
	slots   []*action // per indicator, so that its id and its code are one action
	json    jsonscan.Scanner
	lists   []byte // the current list
	foreign bool   // the subject key was spelled in another letter case
}

// NewNDJSON returns a source of the rows of an NDJSON. It does not close the input. A name that the
// table does not have makes its row bad, unless o.Create is set.
func NewNDJSON(in Input, o SourceOptions) (Source, error) {
	s := &ndjsonSource{input: in, size: o.Size, actions: map[string]*action{}}
	s.file, s.edit, s.marksAbsent = o.name(), o.Edit, o.MarksAbsent
	s.columns, s.uses = newColumns(&o.Table, o.Create), map[kind]bool{}
	s.columns.about = o.about
	s.attributesOnly, s.skipEmpty = true, o.Mapping.Form().SkipEmpty
	for _, name := range o.Columns {
		if _, err := s.action(name); err != nil {
			return nil, fmt.Errorf("%s: %w", s.file, err)
		}
	}
	var err error
	if s.dates, err = newDating(&o); err != nil {
		return nil, fmt.Errorf("%s: %w", s.file, err)
	}
	if s.scan, err = newTextScanner(in); err != nil {
		return nil, fmt.Errorf("%s: %w", s.file, err)
	}
	return s, nil
}

// Progress counts the compressed bytes that were read.
func (n *ndjsonSource) Progress() (done, total int64) { return n.input.Position(), n.size }

// Next returns the next row.
func (n *ndjsonSource) Next(rec *Record) error {
	line, err := n.scan.readLine()
	for err == nil && trim(borrow(line)) == "" {
		line, err = n.scan.readLine()
	}
	if err != nil {
		return n.unreadable(err, n.scan)
	}
	n.begin()
	n.json.Reset(line)
	n.badValue = nil
	err = n.object()
	if n.badValue != nil && err == nil {
		return n.identified(n.badValue)
	}
	if err := cmp.Or(n.badValue, err); err != nil {
		if row, ok := errors.AsType[*RowError](err); ok {
			return row
		}
		return n.bad(n.scan.line, "", "", err)
	}
	err = n.end(n.scan.line, rec)
	if err == nil && n.marksAbsent {
		n.markAbsent(rec.Report.Values)
	}
	return err
}

// object reads the one object of a line.
func (n *ndjsonSource) object() error {
	c := &n.json
	if !c.Accept('{') {
		if c.Peek() == '[' {
			return fmt.Errorf("%w: it starts an array, but each line must be an object: jq -c '.[]' FILE converts it", ErrJSON)
		}
		if c.HasPrefix("//") || c.HasPrefix("#") || c.HasPrefix("```") {
			return fmt.Errorf("%w: NDJSON has no comments or code fences; remove the line", ErrJSON)
		}
		return ErrJSON
	}
	for more := !c.Accept('}'); more; {
		if c.Peek() == '}' {
			return fmt.Errorf("%w: remove the comma before the closing brace", ErrJSON)
		}
		name, ok := n.string()
		if !ok || !c.Accept(':') {
			return ErrJSON
		}
		if err := n.replaced(); err != nil {
			return n.bad(n.scan.line, strings.Clone(strings.ToValidUTF8(name, "\ufffd")), "", err)
		}
		if err := n.member(name); err != nil {
			return err
		}
		if more = c.Accept(','); !more && !c.Accept('}') {
			return ErrJSON
		}
	}
	if c.End() != nil {
		return fmt.Errorf("%w: unexpected data after it", ErrJSON)
	}
	return nil
}

// member reads the value of a name and uses it.
func (n *ndjsonSource) member(name string) error {
	act, err := n.action(name)
	if err != nil {
		return n.bad(n.scan.line, strings.Clone(name), "", err)
	}
	if act.row == n.row && act.kind == kindValue && name != act.column && Spelling(name) == Spelling(act.column) {
		return n.bad(n.scan.line, act.column, "", fmt.Errorf("%w, also as %q; if they are different, name both indicators in a "+
			"mapping (-map)", ErrTwice, name))
	}
	if act.row == n.row {
		return n.bad(n.scan.line, act.column, "", ErrTwice)
	}
	act.row = n.row
	text, err := n.value(act.kind)
	consumed := err == nil || text != "" && !n.json.Failed()
	if err == nil {
		err = n.replaced()
	}
	if err == nil {
		err = n.set(act, text)
	}
	if err == nil {
		return nil
	}
	err = n.bad(n.scan.line, act.column, text, err)
	if !consumed || act.kind.identifies() {
		return err
	}
	n.badValue = cmp.Or(n.badValue, err)
	return nil
}

// action returns the use of a name. A new indicator gets its place in the current record.
func (n *ndjsonSource) action(name string) (*action, error) {
	if act, ok := n.actions[name]; ok {
		return act, nil
	}
	if len(n.actions) == MaxColumns {
		return nil, ErrTooMany
	}
	name = strings.Clone(name)
	if exact := n.recased(name); exact != name {
		act, err := n.action(exact)
		if err == nil {
			n.actions[name] = act
		}
		return act, err
	}
	act, old, err := n.canonicalAction(name)
	if errors.Is(err, errNoIndicator) {
		err = n.columns.unknown([]string{name})
	}
	if err != nil {
		return nil, err
	}
	switch {
	case old:
		act = n.slots[act.slot]
	case act.kind == kindValue:
		n.slots = append(n.slots, act)
		n.report.Values = append(n.report.Values, protocol.Missing)
	}
	n.actions[name] = act
	return act, nil
}

// value reads a value as the text that CSV would have. A number is accepted where CSV has a number
// or a date.
func (n *ndjsonSource) value(k kind) (text string, err error) {
	c := &n.json
	switch first := c.Peek(); {
	case (first == 'N' || first == 'I' || first == '-') && isNotFinite(c):
		return "", fmt.Errorf("%w: NaN and Infinity are not JSON; write null for a missing value", ErrJSON)
	case first == '"':
		text, ok := n.string()
		if !ok {
			return "", ErrJSON
		}
		if k == kindValue && text != "" {
			return text, quotedNumber(text)
		}
		return text, nil
	case c.AtNumber():
		text := c.Number()
		if c.Failed() {
			return text, ErrJSON
		}
		switch k {
		case kindValue, kindYear, kindFiscalYearEnd, kindDelistingDate:
			return text, nil
		case kindReportDate, kindDeclareDate, kindEffective:
			return text, checkNumberTime(text)
		}
		return text, fmt.Errorf("%w: expected a string", ErrJSON)
	case first == '[' && (k == kindTopics || k == kindTag):
		return n.list()
	case first == '{':
		return "", fmt.Errorf("%w: nested objects are not supported; -format json flattens them into columns such as a.b", ErrJSON)
	case c.Null():
		return "", nil
	}
	return "", ErrJSON
}

// string reads a string. One with invalid UTF-8 and no escapes is returned as written, so that its
// error shows the bytes.
func (n *ndjsonSource) string() (text string, ok bool) {
	c := &n.json
	c.Peek()
	start := c.Offset()
	text = c.Text()
	if c.Failed() {
		return "", false
	}
	if raw := c.Since(start); c.Replaced() != nil && !strings.Contains(raw, `\`) {
		text = raw[1 : len(raw)-1]
	}
	return text, true
}

// replaced returns the error of a row in which the scanner has replaced characters, or nil.
func (n *ndjsonSource) replaced() error {
	switch err := n.json.Replaced(); {
	case err == nil:
		return nil
	case errors.Is(err, jsonscan.ErrSurrogate):
		return ErrSurrogate
	}
	return protocol.ErrNotUTF8
}

// isNotFinite reports whether the next value is one of the words that Python writes for such
// floats.
func isNotFinite(s *jsonscan.Scanner) bool {
	return s.HasPrefix("NaN") || s.HasPrefix("Infinity") || s.HasPrefix("-Infinity")
}

// quotedNumber returns the error about a text where a number is expected.
func quotedNumber(text string) error {
	v, err := new(cells.Numbers).Parse(trim(text))
	if v != v {
		return fmt.Errorf("%w: write null for a missing value, or read the file with -format json", ErrText)
	}
	if err != nil {
		return fmt.Errorf("%w: remove it if it is not an indicator", ErrText)
	}
	return fmt.Errorf("%w: write it without quotation marks, or read the file with -format json", ErrText)
}

// checkNumberTime refuses a number that is not UTC seconds. A number that would be a day or a year
// as text is refused too.
func checkNumberTime(text string) error {
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return ErrDate
	}
	_, err = times.Number(n)
	return err
}

// list reads a list of texts.
func (n *ndjsonSource) list() (string, error) {
	c := &n.json
	n.lists = n.lists[:0]
	c.Accept('[')
	for more := !c.Accept(']'); more; {
		text, ok := n.string()
		if !ok {
			return "", fmt.Errorf("%w: expected an array of strings", ErrJSON)
		}
		if strings.Contains(text, ";") {
			return text, protocol.ErrListed
		}
		n.lists = append(append(n.lists, text...), ';')
		if more = c.Accept(','); !more && !c.Accept(']') {
			return "", ErrJSON
		}
	}
	if len(n.lists) == 0 {
		return none, nil
	}
	return string(n.lists), nil
}
