package check

import (
	"context"
	"fmt"
	"iter"
	"math"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/lex"
	"github.com/kamaitachi/kamaitachi/internal/data/tableref"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const (
	repeatDays      = 7    // between two ratios that count as a daily repetition
	repeatTolerance = 0.01 // a factor that is computed from rounded prices varies a little
	minRepeats      = 2    // a source may list one split on two days
)

// split is a ratio on a day.
type split struct {
	day   int64
	ratio float64
}

// isLarge reports whether a split stands out from the ordinary moves of a price. It accepts 2/3
// rounded to two decimals.
func isLarge(ratio float64) bool { return ratio >= 1.5 || ratio > 0 && ratio <= 0.67 }

// splits applies RuleFactor and RuleAdjusted. It reads the ratios first, and then the prices of
// only the subjects that have a large split.
func (i *inquiry) splits(ctx context.Context) ([]Finding, error) {
	holder, id := tableref.Ratios(i.catalog, i.table.Splits)
	if holder == nil {
		return nil, nil
	}
	if !i.table.Cadence.Monthly() && i.applies(RuleFactor) {
		i = i.ofPrices()
	}
	prices := newPriceMoves(i)
	if !i.applies(RuleFactor) && (!i.applies(RuleAdjusted) || len(prices.ids) == 0) {
		return nil, nil
	}
	q := protocol.Period{View: protocol.View{Table: holder.Name, IDs: []string{id}, With: protocol.WithSubjects}, Range: i.Range}
	var p pick
	if i.sample != nil {
		leads, written := i.sample.columns[id]
		p, q.Range = pick{first: leads, search: i.sample.wholeTable || !written}, widened(q.Range, repeatDays)
	}
	var repeats tally
	subjects := 0
	err := i.scan(ctx, q, p, func(h *history) error {
		splits, changes := splitsOf(h, &repeats)
		if !slices.ContainsFunc(splits, func(s split) bool { return isLarge(s.ratio) }) {
			return nil
		}
		if subjects++; i.sample != nil && subjects > splitSubjects {
			return errEnough
		}
		return prices.judge(ctx, h.subject.Key, splits, changes)
	})
	factors := repeats.areFactors()
	switch {
	case err != nil:
		return nil, fmt.Errorf("compare with the split ratios in %s: %w", i.table.Splits, err)
	case factors && i.applies(RuleFactor):
		return []Finding{i.factorFinding(&repeats, prices)}, nil
	case !factors && i.applies(RuleAdjusted):
		return prices.findings(), nil
	}
	return nil, nil
}

// areFactors reports whether the repetitions that splitsOf has counted show cumulative factors.
func (t *tally) areFactors() bool { return t.against >= minRepeats && t.mostlyAgainst() }

// ofPrices moves RuleFactor from a table of filings to a table of prices with the same ratios, if
// there is one. Only prices show whether a factor multiplies or divides.
func (i *inquiry) ofPrices() *inquiry {
	for _, t := range i.catalog {
		if t.Splits == i.table.Splits && t.Cadence.Monthly() {
			moved := *i
			moved.table, moved.Rules, moved.IDs, moved.ReportTypes = t, []string{RuleFactor}, nil, nil
			return &moved
		}
	}
	return i
}

// dailyRatios yields the splits of a history of ratios with their rows, oldest first. Of several
// positive ratios on one day, only the latest counts.
func dailyRatios(h *history) iter.Seq2[int, split] {
	return func(yield func(int, split) bool) {
		for row := 0; row < h.len; {
			day, latest := h.day(row), -1
			for ; row < h.len && h.day(row) == day; row++ {
				if h.value(row, 0) > 0 {
					latest = row
				}
			}
			if latest >= 0 && !yield(latest, split{day, h.value(latest, 0)}) {
				return
			}
		}
	}
}

// splitsOf returns the ratios of a history other than 1, and counts those that repeat. changes are
// the splits that the ratios imply if they are cumulative factors.
func splitsOf(h *history, repeats *tally) (splits, changes []split) {
	var previous split
	for row, s := range dailyRatios(h) {
		adjacent := previous.ratio > 0 && s.day-previous.day <= repeatDays
		if adjacent && isLarge(s.ratio/previous.ratio) {
			changes = append(changes, split{s.day, s.ratio / previous.ratio})
		}
		if s.ratio != 1 {
			splits = append(splits, s)
			if repeats.judged++; adjacent && previous.ratio != 1 && math.Abs(s.ratio/previous.ratio-1) <= repeatTolerance {
				repeats.contradict(h, row, s.ratio)
			}
		}
		previous = s
	}
	return splits, changes
}

func (i *inquiry) factorFinding(t *tally, p *priceMoves) Finding {
	var commands []string
	for _, user := range i.catalog {
		if user.Splits == i.table.Splits {
			commands = append(commands, command("catalog set", user.Name, "-splits none"))
		}
	}
	holder, id := tableref.Ratios(i.catalog, i.table.Splits)
	price, operator, factor := "close", "*", spelled(id)
	if p.closing >= 0 {
		price = spelled(p.ids[p.closing])
	}
	if p.divisors > p.multipliers {
		operator = "/"
	}
	if holder.Name != i.table.Name {
		factor = spelled(holder.Name) + "." + factor
	}
	return t.finding(RuleFactor, id, strings.Join(commands, " && "),
		fmt.Sprintf("%s looks like a cumulative factor, but each of its days counts as a split: %s repeat the previous day's "+
			"(%s on %s: %s). Compute returns from %s %s %s, and run", i.table.Splits, i.share(t, "ratios"), t.example.Subject,
			times.Format(t.example.ReportDate), shortNumber(t.example.Value), price, operator, factor))
}

// spelled returns a name as an expression writes it.
func spelled(name string) string {
	if lex.NameLength(name) == len(name) && !lex.IsReserved(name) {
		return name
	}
	return "`" + strings.ReplaceAll(name, "`", "``") + "`"
}
