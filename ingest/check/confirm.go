package check

import (
	"context"
	"errors"
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/data/tableref"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// The ClaimRules reject claims. This file turns them around for a catalog that makes no claim yet:
// a setting is confirmed if a sample of the table rejects its opposite.

// ErrFactors means that a column has cumulative factors, and not split ratios.
var ErrFactors = errors.New("the ratios repeat from day to day, like cumulative factors")

// ConfirmKinds returns the kinds that the years of some indicators of a quarterly table support. A
// flow and a stock can look alike, so an indicator may have both. A stock must only not accumulate.
func ConfirmKinds(ctx context.Context, source Source, table *protocol.Table, ids []string) (map[string][]protocol.Measure, error) {
	confirmed := map[string][]protocol.Measure{}
	for _, test := range []struct{ claimed, opposite protocol.Measure }{
		{protocol.MeasureFlow, protocol.MeasureYTD}, {protocol.MeasureYTD, protocol.MeasureFlow},
	} {
		supposed := suppose(table, func(in *protocol.Indicator) { in.Kind = test.claimed })
		i := inquiry{source: source, table: supposed, sample: &sample{wholeTable: true}}
		indicators, judgedIDs := i.indicators(func(in *protocol.Indicator) bool { return slices.Contains(ids, in.ID) })
		tallies, err := i.tallyKinds(ctx, indicators, judgedIDs)
		if err != nil {
			return nil, err
		}
		for column, id := range judgedIDs {
			switch t := &tallies[column]; {
			case t.convincing():
				confirmed[id] = append(confirmed[id], test.opposite)
			case test.claimed == protocol.MeasureFlow && t.judged >= minEvenYears && 4*t.against < t.judged:
				confirmed[id] = append(confirmed[id], protocol.MeasureStock)
			}
		}
	}
	return confirmed, nil
}

// suppose returns a copy of a table in which all indicators are changed.
func suppose(table *protocol.Table, change func(*protocol.Indicator)) *protocol.Table {
	t := *table
	t.Indicators = slices.Clone(t.Indicators)
	for n := range t.Indicators {
		change(&t.Indicators[n])
	}
	return &t
}

// Basis says in which shares the values of a column are counted.
type Basis int

// The outcomes of a comparison with split ratios.
const (
	BasisUnknown  Basis = iota // No large split has values on both sides.
	BasisUnclear               // The values neither follow most splits nor stay level at them.
	BasisOwnDay                // The values follow the splits, so each is in the shares of its day.
	BasisAdjusted              // The values stay level, so their source has adjusted them.
	// The values stay level, but only in late filings of earlier periods, which may count old
	// shares.
	BasisLevelSoFar
)

func basisOf(judged, following, level int) Basis {
	switch {
	case judged == 0:
		return BasisUnknown
	case 2*following > judged:
		return BasisOwnDay
	case 2*level > judged:
		return BasisAdjusted
	}
	return BasisUnclear
}

// Splits is a sample of the subjects that have a large split. Columns of any table can be compared
// with it.
type Splits struct {
	source    Source
	subjects  []string
	bySubject map[string][]split
}

// SampleSplits reads the column of ratios that a setting splits names. It returns ErrFactors if
// RuleFactor rejects the column.
func SampleSplits(ctx context.Context, source Source, catalog []*protocol.Table, setting string) (*Splits, error) {
	s := &Splits{source: source, bySubject: map[string][]split{}}
	holder, id := tableref.Ratios(catalog, setting)
	if holder == nil {
		return s, nil
	}
	i := inquiry{source: source, table: holder, sample: &sample{wholeTable: true}}
	var repeats tally
	err := i.scan(ctx, i.query([]string{id}), pick{search: true}, func(h *history) error {
		splits, _ := splitsOf(h, &repeats)
		if slices.ContainsFunc(splits, func(s split) bool { return isLarge(s.ratio) }) {
			s.subjects, s.bySubject[h.subject.Key] = append(s.subjects, h.subject.Key), splits
		}
		if len(s.subjects) == confirmingSubjects {
			return errEnough
		}
		return nil
	})
	if err == nil && repeats.areFactors() {
		err = ErrFactors
	}
	return s, err
}

// Inverse returns the sample with the inverse of each ratio.
func (s *Splits) Inverse() *Splits {
	inverse := &Splits{source: s.source, subjects: s.subjects, bySubject: map[string][]split{}}
	for subject, splits := range s.bySubject {
		for _, one := range splits {
			inverse.bySubject[subject] = append(inverse.bySubject[subject], split{one.day, 1 / one.ratio})
		}
	}
	return inverse
}

// confirmingSubjects exceeds splitSubjects, because a table may lack the dates of many splits.
const confirmingSubjects = 2 * splitSubjects

// Prices applies RuleAdjusted to some prices of a table, once with the flag per_share and once
// without it.
func (s *Splits) Prices(ctx context.Context, table *protocol.Table, ids []string) (map[string]Basis, error) {
	newJudge := func(ids []string, perShare bool) *priceMoves {
		supposed := suppose(table, func(in *protocol.Indicator) { in.PerShare, in.Shares = perShare, false })
		return newPriceMoves(&inquiry{Scope: Scope{IDs: ids}, source: s.source, table: supposed})
	}
	found, unflagged := map[string]Basis{}, newJudge(ids, false)
	if len(unflagged.ids) == 0 {
		return found, nil
	}
	flagged := newJudge(unflagged.ids, true) // It has the same columns, so both share each response.
	for _, subject := range s.subjects {
		splits := s.bySubject[subject]
		err := unflagged.read(ctx, subject, splits, func(h *history) {
			unflagged.count(h, splits, nil)
			flagged.count(h, splits, nil)
		})
		if err != nil {
			return nil, err
		}
	}
	for column, id := range unflagged.ids {
		found[id] = basisOf(unflagged.tallies[column].judged, unflagged.tallies[column].against, flagged.tallies[column].against)
	}
	return found, nil
}

// Quantity is a column that splits change, but that has no price's small steps from day to day.
type Quantity struct {
	ID string
	// PerShare says that a split divides the values. Otherwise it multiplies them.
	PerShare bool
	// Total is the amount of which ID is the part per share, such as the net income for an EPS.
	// Their quotient is a share count, which is steadier than either. It may be empty.
	Total string
	// Erratic says that the values vary so much that one split shows nothing, as volumes do.
	Erratic bool
}

const (
	// The level on each side of a split is the median of this many values. One of three filings may
	// count the shares of the other side, if it has no declare date.
	steadyValues, erraticValues = 3, 15
	minErraticSplits            = 3
	levelDays                   = 400 // Values further from the split do not count.
)

// Quantity compares the levels of a column before and after the splits.
func (s *Splits) Quantity(ctx context.Context, table *protocol.Table, q Quantity) (Basis, error) {
	ids := []string{q.ID}
	if q.Total != "" {
		ids = append(ids, q.Total)
	}
	var judged, following, level, levelSoFar int
	visit := func(h *history) error {
		splits := s.bySubject[h.subject.Key]
		for at, one := range splits {
			m, hasLaterPeriod, ok := q.moveAt(h, splits, at)
			if !ok {
				continue
			} else if !hasLaterPeriod && m.ignores(one.ratio) {
				levelSoFar++
				continue
			}
			judged++
			if m.shows(one.ratio) {
				following++
			} else if m.ignores(one.ratio) {
				level++
			}
		}
		return nil
	}
	query := (&inquiry{table: table}).query(ids)
	if table.Amendments == protocol.AmendmentsMerge {
		// An amendment after a split inherits values in the old shares, which would seem to stay
		// level.
		query.With, query.AsFiled = query.With|protocol.WithSuperseded, true
	}
	reader := scanner{source: s.source, query: query, visit: visit, budget: tableValues}
	if err := reader.read(ctx, s.subjects); err != nil || q.Erratic && judged < minErraticSplits {
		return BasisUnknown, err
	}
	if judged == 0 && levelSoFar > 0 {
		return BasisLevelSoFar, nil
	}
	return basisOf(judged, following, level), nil
}

// moveAt returns the change of the level at a split, with the sign that it has for a price. It
// is not ok if the split is small, or lacks values on one side. hasLaterPeriod says whether a
// period with a value ends after the split.
func (q *Quantity) moveAt(h *history, splits []split, at int) (_ move, hasLaterPeriod, ok bool) {
	one := splits[at]
	if !isLarge(one.ratio) {
		return move{}, false, false
	}
	first, end := one.day-levelDays, one.day+levelDays
	if at > 0 {
		first = max(first, splits[at-1].day)
	}
	if at+1 < len(splits) {
		end = min(end, splits[at+1].day)
	}
	var before, after []float64
	for row := range h.len {
		switch day, v := h.basisDay(row), q.perShare(h, row); {
		case math.IsNaN(v) || math.IsInf(v, 0) || day < first || day >= end:
		case day < one.day:
			before = append(before, v)
		default:
			after = append(after, v)
			hasLaterPeriod = hasLaterPeriod || h.day(row) >= one.day
		}
	}
	if len(before) == 0 || len(after) == 0 {
		return move{}, false, false
	}
	n := steadyValues
	if q.Erratic {
		n = erraticValues
	}
	m := move{size: median(after[:min(n, len(after))]) - median(before[max(len(before)-n, 0):])}
	return m, hasLaterPeriod, true
}

// perShare returns the logarithm of a row's value as a quantity per share. It is not finite if the
// row has no usable value.
func (q *Quantity) perShare(h *history, row int) float64 {
	switch v := h.value(row, 0); {
	case q.Total != "":
		return math.Log(v / h.value(row, 1))
	case q.PerShare:
		return math.Log(v)
	default:
		return -math.Log(v)
	}
}

// median sorts values, of which there must be some.
func median(values []float64) float64 {
	slices.Sort(values)
	return (values[(len(values)-1)/2] + values[len(values)/2]) / 2
}
