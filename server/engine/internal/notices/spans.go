package notices

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// countSpans counts the flows that are compared by the months that they span.
func countSpans(a *Audit, use *expr.Usage, t *tableFindings) {
	d := a.reader.Table(use.Table)
	rules := d.Rules()
	t.spans = make([]spanCounts, len(use.Spans))
	for i, flow := range use.Spans {
		if flow.Kind == expr.Flow && len(rules.Series) == 0 || flow.Kind == expr.YTD && rules.Monthly {
			continue
		}
		longest, counts := rules.Longest(), &t.spans[i]
		for typ, n := range a.typeCounts(d, flow.Scope) {
			months, inSeries := rules.Months(uint32(typ))
			if flow.Kind != expr.YTD {
				counts.byMonths[months] += n
			}
			counts.longest = counts.longest || n > 0 && inSeries && uint32(typ) == longest.Type
		}
		if flow.Kind == expr.YTD {
			for quarter, n := range quarterCounts(a, d, flow.Scope) {
				counts.byMonths[pit.QuarterMonths*quarter] = n
			}
		}
	}
}

// quarterCounts returns the number of current reports of each fiscal quarter; 0 stands for none.
func quarterCounts(a *Audit, d *pit.Table, scope expr.Scope) (counts [1 + pit.YearMonths/pit.QuarterMonths]int) {
	if a.hasFact(d, quarterFact, scope) {
		a.tally(d, quarterFact, scope, counts[:])
		return counts
	}
	for _, c := range a.Current(d.Slot, scope) {
		counts[a.recall(factQuarter, d, c.Number, func(of series.Cursor) int8 { return int8(d.FiscalQuarter(of, c)) })]++
	}
	return counts
}

// mixedSpans finds flows over different numbers of months that a ranking compares. A ranking
// returns stored reports as they are, whereas a screen is rejected.
func mixedSpans(a *Audit, use *expr.Usage, t *tableFindings) protocol.Notice {
	d := a.reader.Table(use.Table)
	for i := range t.spans {
		flow, counts := &use.Spans[i], &t.spans[i].byMonths
		var spans []string
		total := 0
		for months := pit.YearMonths; months > 0; months-- {
			if counts[months] > 0 {
				spans, total = append(spans, fmt.Sprintf("%d months for %s", months, subjects(counts[months]))), total+counts[months]
			}
		}
		if last := len(spans) - 1; last > 0 {
			return notice(protocol.NoticeMixedSpans, total-slices.Max(counts[1:]), "%s spans %s and %s, which are not comparable; %s",
				flow.Name, strings.Join(spans[:last], ", "), spans[last], spanRemedy(a, d, flow, t.spans[i].longest))
		}
	}
	return protocol.Notice{}
}

// spanRemedy returns how to compare a flow over equal spans.
func spanRemedy(a *Audit, d *pit.Table, flow *expr.SpanUsage, hasLongest bool) string {
	var remedies []string
	rules := d.Rules()
	if !rules.Monthly && flow.InFormula {
		remedies = append(remedies, "define it with ttm")
	} else if !rules.Monthly {
		remedies = append(remedies, "use ttm("+flow.Name+") in a screen")
	}
	longest := rules.Longest()
	if hasLongest && len(rules.Series) > 0 && (flow.Kind == expr.Flow || longest.Months == pit.YearMonths) && (d.Slot == a.reader.Own() || rules.Monthly) {
		remedies = append(remedies, typesRemedy(a, d, longest.Type))
	}
	if len(remedies) == 0 {
		return "compare only reports of one type"
	}
	return strings.Join(remedies, ", or ")
}
