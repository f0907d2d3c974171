package cli

import (
	"encoding/csv"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// filterFlag defines -filter.
func filterFlag(f *pflag.FlagSet, q *protocol.Screen) {
	f.Func("filter", "only rows that pass this `filter` on a column: pe=5..20, day=2024-01-31.., sector=Energy,Utilities or name~bank; may be repeated",
		func(text string) error {
			if len(q.Filters) == protocol.MaxFilters {
				return fmt.Errorf("at most %d filters are allowed", protocol.MaxFilters)
			}
			filter, err := parseScreenFilter(text)
			q.Filters = append(q.Filters, filter)
			return err
		})
}

// selectFlag defines -select.
func selectFlag(f *pflag.FlagSet, q *protocol.Screen) {
	f.Func("select", "return only these `columns` of the saved screen, comma separated", func(text string) error {
		q.Select = append(q.Select, splitExpressions(text)...)
		return nil
	})
}

// parseScreenFilter reads a value of -filter. Texts are a CSV record, so that quotes protect commas
// and dots.
func parseScreenFilter(text string) (f protocol.ScreenFilter, err error) {
	at := strings.IndexAny(text, "=~")
	if at < 1 || at == len(text)-1 || strings.ContainsAny(text[at-1:at], "<>!") {
		return f, errors.New("want COLUMN=LOW..HIGH, where one bound may be omitted, COLUMN=TEXT,TEXT or COLUMN~SUBSTRING")
	}
	f.Column = strings.TrimSpace(text[:at])
	value := strings.TrimSpace(text[at+1:])
	switch low, high, isRange := strings.Cut(value, ".."); {
	case text[at] == '~':
		f.Contains = value
	case isRange && !strings.Contains(value, `"`):
		if f.Min, f.From, err = parseFilterBound(low); err == nil {
			f.Max, f.To, err = parseFilterBound(high)
		}
	default:
		record := csv.NewReader(strings.NewReader(value))
		record.TrimLeadingSpace = true
		f.In, err = record.Read()
	}
	return f, err
}

// parseFilterBound reads a number, a day or nothing.
func parseFilterBound(text string) (number protocol.Optional[float64], day string, err error) {
	text = strings.TrimSpace(text)
	if _, err := time.Parse(time.DateOnly, text); err == nil || text == "" {
		return number, text, nil
	}
	x, err := strconv.ParseFloat(text, 64)
	if err != nil {
		return number, "", fmt.Errorf("%.40q is neither a number such as 0.05 nor a day such as 2024-01-31", text)
	}
	return protocol.Some(x), "", nil
}
