package jsonrows

import (
	"encoding/json"
	"fmt"
	"io"
	"math"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/internal/dataset"
	"github.com/kamaitachi/kamaitachi/internal/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// FactColumns are the columns of a file of company facts: a row for each value that a filing says.
//
// concept is the name of the value; where its unit is not US dollars, shares, both or a pure
// number, the unit follows it, so that no one ranks Canadian beside US dollars. span is 3m, 6m, 9m
// or 12m: the time that a flow covers, or for a state that of the filing's period. fy and fp, which
// the SEC gives for the filing, stand only at values of the period that the filing is about.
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
}

// Facts is a dataset.Table over the facts of one company.
type Facts struct {
	cik, name string
	facts     []fact
	periods   map[string]string // by filing: the end of the period that it is about
	size      int64
	next      int // fact; -1 = the names of the columns
	done      atomic.Int64
	fields    [][]byte
}

// IsFacts reports whether a document that begins so has the facts of a company.
func IsFacts(head string) bool {
	return strings.HasPrefix(strings.TrimSpace(head), "{") && strings.Contains(head, `"cik"`) && strings.Contains(head, `"facts"`) &&
		strings.Contains(head, `"entityName"`)
}

// OpenFacts reads a document of companyfacts, as data.sec.gov/api/xbrl has them.
func OpenFacts(in io.Reader, size int64) (*Facts, error) {
	f := &Facts{size: size, next: -1, periods: map[string]string{}, fields: make([][]byte, len(FactColumns))}
	r := newReader(in, nil)
	if err := f.company(r); err != nil {
		return nil, fmt.Errorf("line %d: %w", r.line(), err)
	}
	for i := range f.facts {
		if fact := &f.facts[i]; fact.Start != "" && fact.End > f.periods[fact.Filing] {
			f.periods[fact.Filing] = fact.End
		}
	}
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
			for r.More() {
				own := fact{taxonomy: taxonomy, concept: concept, unit: unit}
				if r.left = maxToken; len(f.facts) == maxFacts {
					return fmt.Errorf("%w: more than %d values", ErrSize, maxFacts)
				}
				if err := r.Decode(&own); err != nil {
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
	for r.More() {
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
func (f *Facts) Progress() (done, total int64) { return f.done.Load(), int64(len(f.facts)) }

// Next returns the names of the columns first, and then the values. A line is the number of a value
// in the document.
func (f *Facts) Next(row *dataset.Row) error {
	if f.next == len(f.facts) {
		return io.EOF
	}
	row.Fields, row.Types = f.fields, nil
	if f.next < 0 {
		for i, name := range FactColumns {
			f.fields[i] = []byte(name)
		}
		f.next = 0
		return nil
	}
	v := &f.facts[f.next]
	f.next++
	f.done.Store(int64(f.next))
	row.Line = int64(f.next)
	year, period := "", ""
	if v.End == f.periods[v.Filing] {
		year, period = strconv.Itoa(v.FiscalYear), v.FiscalPeriod
	}
	for i, text := range []string{f.cik, f.name, v.taxonomy, v.called(), v.unit, v.Start, v.End, v.span(), v.Value.String(), v.Form, v.Filed, year, period} {
		f.fields[i] = append(f.fields[i][:0], text...)
	}
	return nil
}

// called returns the name of the concept, with its unit where that is another than most have.
func (f *fact) called() string {
	switch f.unit {
	case "USD", "shares", "USD/shares", "pure":
		return f.concept
	}
	return f.concept + "_" + f.unit
}

// span returns how many months a value covers, or the period of its filing does; "" = neither is
// known.
func (f *fact) span() string {
	if f.Start == "" {
		switch strings.TrimSuffix(f.Form, "/A") {
		case "10-Q", "10-QT":
			return "3m"
		case "10-K", "10-KT", "20-F", "40-F":
			return "12m"
		}
		return ""
	}
	start, err := times.Date(f.Start)
	if err != nil {
		return ""
	}
	end, err := times.Date(f.End)
	if err != nil {
		return ""
	}
	const month = 365.25 / 12 * protocol.SecondsPerDay
	return strconv.Itoa(int(math.Round(float64(end-start)/month))) + "m"
}
