package jsonrows

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// FactColumns are the columns of a file of company facts. Each row is one value of one declaration
// of a report, and each declaration has all values of the report that were known on its day.
// After Facts.OmitUnchanged, the value is empty in the rows that a declaration inherits.
//
// concept is the name of the value. A unit other than US dollars, shares, dollars per share or a
// pure number is appended to it, so that currencies are not ranked together. end, span, fy and fp
// describe the report; see periods.go. filed is the day of the declaration.
var FactColumns = []string{"cik", "name", "taxonomy", "concept", "unit", "start", "end", "span", "value", "form", "filed", "fy", "fp"}

// maxFacts bounds the values of one company; the largest have some 100,000.
const maxFacts = 1 << 22

// fact is a value as a filing says it. The names are those of the SEC.
type fact struct {
	taxonomy, concept, unit string
	Start                   string      `json:"start"`
	End                     string      `json:"end"`
	Value                   json.Number `json:"val"`
	Filing                  string      `json:"accn"`
	FiscalYear              int         `json:"fy"`
	FiscalPeriod            string      `json:"fp"`
	Form                    string      `json:"form"`
	Filed                   string      `json:"filed"`

	line              int64  // the fact's number in the document
	name              string // the concept with its unit
	start, end, filed int64  // days since 1970
	span              span
	period            *period // nil = the fact belongs to no report
	derived           bool    // a quarter computed from two year-to-date values
}

// Facts is a dataset.Table over the facts of one company.
type Facts struct {
	cik, name string
	facts     []fact
	placed    []*fact             // those that belong to a report, in the order of filing
	unplaced  []*dataset.RowError // the others
	next      int                 // index in placed; -1 = the header is next
	queue     []entry             // the remaining rows of the current day
	done      atomic.Int64
	total     int64
	fields    [][]byte
	inherits  bool // see OmitUnchanged
}

var _ dataset.Filings = (*Facts)(nil)

// OmitUnchanged implements dataset.Filings.
func (f *Facts) OmitUnchanged() { f.inherits = true }

// IsFacts reports whether a document that begins so has the facts of a company.
func IsFacts(head string) bool {
	return strings.HasPrefix(strings.TrimSpace(head), "{") && strings.Contains(head, `"cik"`) && strings.Contains(head, `"facts"`) &&
		strings.Contains(head, `"entityName"`)
}

// OpenFacts reads a document of companyfacts, as data.sec.gov/api/xbrl has them.
func OpenFacts(in io.Reader, _ int64) (*Facts, error) {
	f := &Facts{next: -1, fields: make([][]byte, len(FactColumns))}
	r := newReader(in)
	if err := f.company(r); err != nil {
		return nil, r.withLine(err)
	}
	f.arrange()
	f.total = int64(len(f.facts))
	return f, nil
}

// company reads the whole document.
func (f *Facts) company(r *reader) error {
	return members(r, func(name string) error {
		switch name {
		case "cik":
			token, err := r.inside()
			f.cik = strings.TrimLeft(fmt.Sprint(token), "0")
			return err
		case "entityName":
			token, err := r.inside()
			f.name = fmt.Sprint(token)
			return err
		case "facts":
			return members(r, func(taxonomy string) error {
				return members(r, func(concept string) error { return f.concept(r, taxonomy, concept) })
			})
		}
		return skipValue(r)
	})
}

// concept reads the values of a concept in each of its units.
func (f *Facts) concept(r *reader, taxonomy, concept string) error {
	return members(r, func(name string) error {
		if name != "units" {
			return skipValue(r)
		}
		return members(r, func(unit string) error {
			if open, err := r.inside(); err != nil {
				return err
			} else if open != json.Delim('[') {
				return fmt.Errorf("%w: %s has no array of values", ErrRow, concept)
			}
			for r.more() {
				own := fact{taxonomy: taxonomy, concept: concept, unit: unit}
				if r.left = maxToken; len(f.facts) == maxFacts {
					return fmt.Errorf("%w: more than %d values", ErrSize, maxFacts)
				}
				if err := r.decode(&own); err != nil {
					return fmt.Errorf("%w: %s: %w", ErrJSON, concept, err)
				}
				f.facts = append(f.facts, own)
			}
			_, err := r.inside()
			return err
		})
	})
}

// members calls do for each member of an object, to read its value.
func members(r *reader, do func(name string) error) error {
	open, err := r.inside()
	if err != nil {
		return err
	}
	if open != json.Delim('{') {
		return fmt.Errorf("%w: expected an object, got %v", ErrRow, open)
	}
	for r.more() {
		token, err := r.inside()
		if err != nil {
			return err
		}
		name, _ := token.(string)
		if err := do(name); err != nil {
			return err
		}
	}
	_, err = r.inside()
	return err
}

func skipValue(r *reader) error {
	token, err := r.inside()
	if err != nil {
		return err
	}
	return r.skip(token)
}

// Progress counts values.
func (f *Facts) Progress() (done, total int64) { return f.done.Load(), f.total }

// Next returns the header, then the declarations, then a *dataset.RowError for each fact that
// belongs to no report. A line is the number of a fact in the document.
func (f *Facts) Next(row *dataset.Row) error {
	row.Fields, row.Types = f.fields, nil
	if f.next < 0 {
		for i, name := range FactColumns {
			f.fields[i] = []byte(name)
		}
		f.next = 0
		return nil
	}
	for len(f.queue) == 0 && f.next < len(f.placed) {
		first := f.next
		for f.next < len(f.placed) && f.placed[f.next].filed == f.placed[first].filed {
			f.next++
		}
		f.queue = declare(f.placed[first:f.next], f.inherits)
		f.done.Add(int64(f.next - first))
	}
	if len(f.queue) == 0 {
		return f.nextUnplaced()
	}
	e := f.queue[0]
	f.queue = f.queue[1:]
	v, p := e.fact, e.fact.period
	row.Line = v.line
	for i, text := range []string{f.cik, f.name, v.taxonomy, v.name, v.unit, v.Start, p.date, string(e.span), e.value.String(), v.Form, e.filed, p.year, p.label} {
		f.fields[i] = append(f.fields[i][:0], text...)
	}
	return nil
}

func (f *Facts) nextUnplaced() error {
	if len(f.unplaced) == 0 {
		return io.EOF
	}
	err := f.unplaced[0]
	f.unplaced = f.unplaced[1:]
	f.done.Add(1)
	return err
}

// Indicators returns the kind of each concept, and the flag that its unit implies.
func (f *Facts) Indicators() map[string]protocol.Indicator {
	indicators := map[string]protocol.Indicator{}
	for name, v := range f.typical() {
		indicators[name] = protocol.Indicator{Kind: v.kind(), PerShare: v.perShare(), Shares: v.unit == unitShares}
	}
	return indicators
}

// ShareForm implements dataset.Filings.
func (f *Facts) ShareForm() string {
	for _, v := range slices.Backward(f.placed) {
		if annual := (&filing{fact: v}); annual.regular() == year && (v.perShare() || v.unit == unitShares) {
			return annual.form()
		}
	}
	return ""
}

// typical returns the first fact of each concept in its most frequent unit. Some filings give a
// wrong unit, such as dollars for earnings per share.
func (f *Facts) typical() map[string]*fact {
	counts := map[[2]string]int{}
	for _, v := range f.placed {
		counts[[2]string{v.name, v.unit}]++
	}
	facts := map[string]*fact{}
	for _, v := range f.placed {
		if best := facts[v.name]; best == nil || counts[[2]string{v.name, v.unit}] > counts[[2]string{v.name, best.unit}] {
			facts[v.name] = v
		}
	}
	return facts
}

// submission identifies the filing of a fact.
func (f *fact) submission() [3]string { return [3]string{f.Filing, f.Filed, f.Form} }

const unitShares = "shares"

// perShare reports whether the fact is an amount of money per share.
func (f *fact) perShare() bool {
	amount, ok := strings.CutSuffix(f.unit, "/"+unitShares)
	return ok && isCurrency(amount)
}

func isCurrency(unit string) bool { return len(unit) == 3 && strings.ToUpper(unit) == unit }

// called returns the name of the concept, with its unit where that is another than most have.
func (f *fact) called() string {
	switch f.unit {
	case "USD", "shares", "USD/shares", "pure":
		return f.concept
	}
	return f.concept + "_" + f.unit
}

// kind returns what a fact measures. A value over a duration is a flow if it is an amount of money,
// money per share or shares that adds up over quarters.
func (f *fact) kind() protocol.Measure {
	if f.span == instant {
		return protocol.MeasureStock
	}
	words := []string{"Average", "Maximum", "Minimum"}
	switch {
	case f.perShare(): // earnings and dividends add up, but prices and par values do not
		words = append(words, "Price", "Value", "Ratio")
	case f.unit == unitShares: // the share counts behind earnings per share are averages too
		words = append(words, "Incremental", "Dilutive", "Antidilutive")
	case !isCurrency(f.unit):
		return protocol.MeasureRatio
	}
	if slices.ContainsFunc(words, func(word string) bool { return strings.Contains(f.concept, word) }) {
		return protocol.MeasureRatio
	}
	return protocol.MeasureFlow
}
