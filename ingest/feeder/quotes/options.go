// Package quotes has the rules by which a table of latest quotes completes a table of daily bars.
// It reads and writes nothing.
//
// A quote is the report of its trading day, and stays until its subject has a bar of that day or
// of a later day that has begun. The source overwrites its quotes, so only the cluster has those of
// earlier days. A stored report is a quote exactly if it has a value for the indicator of the
// quote's time.
package quotes

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/marketzone"
)

// Options are the keys of a feed that describe its quotes. The zero value means that it has none.
type Options struct {
	From     string // the table
	Query    string // selects the quotes, and From only names them; "" = they are the table's rows
	Subject  string // its column of subjects; "" = named as in the bars
	Time     string // COLUMN or COLUMN=INDICATOR
	Columns  string // more of those, between commas
	Zone     string // the tag that has each subject's zone; "" = the market zone applies
	TimeZone string // of times without a zone: an IANA name, or LocalTime
}

// LocalTime says that a time without a zone is on the clock of its subject's zone.
const LocalTime = "local"

// Keys returns the options by their names in a configuration file.
func (o *Options) Keys() map[string]*string {
	return map[string]*string{"quotes": &o.From, "quote-subject": &o.Subject, "quote-time": &o.Time, "quote-columns": &o.Columns,
		"quote-zone": &o.Zone, "quote-time-zone": &o.TimeZone, "quote-query": &o.Query}
}

// Column is a column of the quotes, with the indicator that it fills.
type Column struct{ Name, Indicator string }

// Parse checks the options, and returns the column of the time followed by the columns of values.
func (o *Options) Parse() (columns []Column, err error) {
	switch {
	case o.From == "":
		return nil, errors.New("the keys that start with quote- need the key quotes, which names the table of latest quotes")
	case o.Time == "" || strings.Contains(o.Time, ","):
		return nil, errors.New("quotes needs quote-time, the one column that has the time of each quote")
	case o.Columns == "":
		return nil, errors.New("quotes needs quote-columns, such as last=close, bid, ask")
	}
	if _, err := marketzone.Load(o.TimeZone); err != nil && o.TimeZone != LocalTime {
		return nil, fmt.Errorf("quote-time-zone = %s: expected an IANA name such as UTC, or %s", o.TimeZone, LocalTime)
	}
	for pair := range strings.SplitSeq(o.Time+","+o.Columns, ",") {
		name, indicator, renamed := strings.Cut(pair, "=")
		name, indicator = strings.TrimSpace(name), strings.TrimSpace(indicator)
		if name == "" || renamed && indicator == "" || strings.Contains(indicator, "=") {
			return nil, fmt.Errorf("quote-time and quote-columns: %q is neither COLUMN nor COLUMN=INDICATOR", strings.TrimSpace(pair))
		}
		indicator = cmp.Or(indicator, name)
		if slices.ContainsFunc(columns, func(c Column) bool { return c.Indicator == indicator }) {
			return nil, fmt.Errorf("quote-time and quote-columns fill the indicator %s twice", indicator)
		}
		columns = append(columns, Column{name, indicator})
	}
	return columns, nil
}
