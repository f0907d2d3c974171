package check

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"sort"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/internal/data/tableref"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Moves and ratios are compared as logarithms.
const (
	maxGapDays    = 40   // after a longer halt, any price is plausible
	moveTolerance = 0.4  // as a share of the split
	calmMove      = 0.15 // the largest ordinary move of an indicator that is not named like a price
	nearbyMoves   = 5    // on each side of a split
	minCalmMoves  = 2
)

// priceMoves counts how the indicators of a table move at splits. A price is recognized by its
// name, or else by likePrice.
type priceMoves struct {
	inquiry    *inquiry
	indicators []*protocol.Indicator
	ids        []string
	tallies    []tally

	closing int // the column of the closing price, or -1
	// If the ratios are cumulative factors, these count the changes across which the closing price
	// is continuous when it is multiplied, or divided, by the factor.
	multipliers, divisors int
}

func newPriceMoves(i *inquiry) *priceMoves {
	p := &priceMoves{inquiry: i}
	_, ratios := tableref.Ratios([]*protocol.Table{i.table}, i.table.Splits)
	p.indicators, p.ids = i.indicators(func(in *protocol.Indicator) bool {
		other := in.Shares || in.Kind == protocol.MeasureRatio || colkind.Pattern("factor").MatchString(in.ID)
		return i.table.Cadence.Monthly() && in.ID != ratios && (in.PerShare || colkind.IsPrice(in.ID) || !other)
	})
	p.tallies = make([]tally, len(p.ids))
	p.closing = slices.IndexFunc(p.ids, func(id string) bool { return colkind.IsClose(id) && !colkind.Names("adjusted-close").Has(id) })
	return p
}

// judge reads the prices of a subject around its splits.
func (p *priceMoves) judge(ctx context.Context, subject string, splits, changes []split) error {
	if len(p.ids) == 0 || len(changes) == 0 && !p.inquiry.applies(RuleAdjusted) {
		return nil
	}
	return p.read(ctx, subject, splits, func(h *history) { p.count(h, splits, changes) })
}

// read passes the prices of a subject around its splits to visit.
func (p *priceMoves) read(ctx context.Context, subject string, splits []split, visit func(*history)) error {
	q := p.inquiry.query(p.ids)
	q.Range = widened(protocol.Range{From: protocol.At(splits[0].day * protocol.SecondsPerDay),
		To: protocol.At(splits[len(splits)-1].day * protocol.SecondsPerDay)}, 2*maxGapDays)
	s := scanner{source: p.inquiry.source, query: q, budget: tableValues, visit: func(h *history) error {
		visit(h)
		return nil
	}}
	return s.read(ctx, []string{subject})
}

// count adds the moves of a history, whose columns are those of p.ids, to the tallies.
func (p *priceMoves) count(h *history, splits, changes []split) {
	for column := range p.ids {
		moves := movesOf(h, column)
		p.countSplits(h, column, moves, splits)
		if column == p.closing {
			p.countChanges(moves, changes)
		}
	}
}

// move is the step between two consecutive positive values of one report type.
type move struct {
	earlier, row int
	from, to     int64 // the days from which the two values are adjusted
	size         float64
}

// basisDay returns the day from which the values of a row are adjusted.
func (h *history) basisDay(row int) int64 {
	head := h.head(row)
	return dayOf(cmp.Or(head.DeclareDate, protocol.At(head.ReportDate)).Seconds)
}

func movesOf(h *history, column int) (moves []move) {
	last := map[string]int{}
	for row := range h.len {
		if v := h.value(row, column); v > 0 {
			typ := h.head(row).Type
			if earlier, ok := last[typ]; ok && h.day(row)-h.day(earlier) <= maxGapDays {
				moves = append(moves, move{earlier, row, h.basisDay(earlier), h.basisDay(row), math.Log(v / h.value(earlier, column))})
			}
			last[typ] = row
		}
	}
	return moves
}

// ratio returns the product of the splits that apply to the earlier value only.
func (m *move) ratio(splits []split) float64 {
	product := 1.0
	for at := sort.Search(len(splits), func(n int) bool { return splits[n].day > m.from }); at < len(splits) && splits[at].day <= m.to; at++ {
		product *= splits[at].ratio
	}
	return product
}

// shows reports whether a price moved as a split with this ratio would move it.
func (m *move) shows(ratio float64) bool { return negligible(m.size+math.Log(ratio), ratio) }

// ignores reports whether a price stayed level, compared with a split of this ratio.
func (m *move) ignores(ratio float64) bool { return negligible(m.size, ratio) }

func negligible(size, ratio float64) bool {
	return math.Abs(size) < moveTolerance*math.Abs(math.Log(ratio))
}

func (p *priceMoves) countSplits(h *history, column int, moves []move, splits []split) {
	in, t := p.indicators[column], &p.tallies[column]
	named := colkind.IsPrice(in.ID)
	for at, m := range moves {
		ratio := m.ratio(splits)
		if !isLarge(ratio) {
			continue
		}
		t.judged++
		if in.PerShare && !m.ignores(ratio) || !in.PerShare && !m.shows(ratio) {
			continue
		}
		nearby := slices.Concat(moves[max(at-nearbyMoves, 0):at], moves[at+1:min(at+1+nearbyMoves, len(moves))])
		nearby = slices.DeleteFunc(nearby, func(n move) bool { return isLarge(n.ratio(splits)) })
		// If the price moves on another day, the split's date is wrong, and not the flag.
		misdated := slices.ContainsFunc(nearby, func(n move) bool { return n.shows(ratio) })
		if !misdated && (named || likePrice(m, nearby, in.PerShare)) && t.contradict(h, m.row, h.value(m.row, column)) {
			t.detail = fmt.Sprintf("from %s to %s at a ratio of %s", shortNumber(h.value(m.earlier, column)), shortNumber(t.example.Value), shortNumber(ratio))
		}
	}
}

// likePrice tells a price from a volume, which may halve on any day, and from a figure that is
// carried forward between filings.
func likePrice(m move, nearby []move, perShare bool) bool {
	largest := 0.0
	for _, n := range nearby {
		largest = max(largest, math.Abs(n.size))
	}
	return largest <= calmMove && (largest > 0 || m.size != 0) && (perShare || len(nearby) >= minCalmMoves)
}

func (p *priceMoves) countChanges(moves []move, changes []split) {
	for _, m := range moves {
		switch ratio := m.ratio(changes); {
		case !isLarge(ratio):
		case m.shows(ratio):
			p.multipliers++
		case m.shows(1 / ratio):
			p.divisors++
		}
	}
}

func (p *priceMoves) findings() (found []Finding) {
	table := p.inquiry.table
	for column, in := range p.indicators {
		t := &p.tallies[column]
		if !t.mostlyAgainst() {
			continue
		}
		behaviour, effect, flag := "is not per_share, but moves", "If it is a price as traded, its returns include the splits", "per_share"
		if in.PerShare {
			behaviour, effect, flag = "is per_share, but does not move", "If its source has adjusted it, it is adjusted twice", "not_per_share"
		}
		found = append(found, t.finding(RuleAdjusted, in.ID, setKind(table, in.ID, flag),
			fmt.Sprintf("%s.%s %s at %s (%s on %s: %s). %s until you run%s", table.Name, in.ID, behaviour, p.inquiry.share(t, "splits"),
				t.example.Subject, times.Format(t.example.ReportDate), t.detail, effect, volumeAdvice(table, in))))
	}
	return found
}

// volumeAdvice names a volume whose flag matches the wrong flag of a price. Correcting only the
// price would falsify their product, but a volume varies too much to be judged by its values.
func volumeAdvice(table *protocol.Table, price *protocol.Indicator) string {
	for _, in := range table.Indicators {
		if in.Retired || in.Shares != price.PerShare || !colkind.Names("volume").Has(in.ID) {
			continue
		}
		if in.Shares {
			return fmt.Sprintf(" (add %s=not_shares if the volume is adjusted too)", in.ID)
		}
		return fmt.Sprintf(" (add %s=shares if the volume is as traded too)", in.ID)
	}
	return ""
}
