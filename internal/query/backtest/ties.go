package backtest

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// A screen orders tied subjects by their keys, but a key must not decide what is held. Subjects
// whose sort keys are all equal therefore share the places that limit, offset and top_per leave for
// them. If three subjects tie for the last two places, each is held with two thirds of its weight.
//
// Most dates have no such tie, which the first sort key of their matches proves. The other dates
// run again, with all sort keys as columns and without a cut.

// rankedRow is a match that has the first sort key.
type rankedRow struct {
	protocol.ScreenRow
	// keys encodes the values of all sort keys. It is equal for tied rows.
	keys   string
	weight float64
}

// shareTies replaces the holdings of the periods in which a cut may divide tied subjects, or in
// which one response could not hold all rows.
func (r *run) shareTies() error {
	var doubtful []*period
	most := 0
	for i := range r.periods {
		if n := r.rowsInDoubt(&r.periods[i]); n > 0 {
			doubtful, most = append(doubtful, &r.periods[i]), max(most, n)
		}
	}
	// Each request is small enough in rows and in dates that the further columns exceed no limit.
	const maxDates = 250
	for periods := range slices.Chunk(doubtful, min(max(batchRows/max(most, 1), 1), maxDates)) {
		rankings, err := r.readRankings(periods, most)
		for i := 0; err == nil && i < len(periods); i++ {
			err = r.holdShares(periods[i], rankings[i])
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// rowsInDoubt returns how many of a period's first matches decide its holdings, or 0 if the page of
// the screen has decided them.
func (r *run) rowsInDoubt(p *period) int {
	switch {
	case p.lacks != "" || len(p.holdings) == p.total:
		return 0
	case len(p.matches) == 0: // There is no sort key, or it is a text.
		return p.total
	case r.q.Limit == protocol.All && len(p.holdings) == protocol.MaxLimit:
		return p.total
	case len(p.holdings) == 0:
		return 0
	}
	held := make([]float64, len(p.holdings))
	for i := range held {
		held[i] = p.holdings[i].key
	}
	slices.Sort(held)
	between, equal := 0, 0
	for _, m := range p.matches {
		if m.key >= held[0] && m.key <= held[len(held)-1] {
			between++
			if _, found := slices.BinarySearch(held, m.key); found {
				equal++
			}
		}
	}
	switch {
	case equal == len(held):
		return 0
	case r.q.TopPer.By != "":
		return p.total
	}
	return min(max(r.q.Offset, 0)+between, p.total)
}

// readRankings returns the first matches of each period, up to the given number, in the screen's
// order.
func (r *run) readRankings(periods []*period, rows int) ([][]rankedRow, error) {
	q := r.screen()
	q.Dates, q.Notices = datesOf(periods), false
	if q.TopPer.By != "" {
		q.TopPer.Limit = protocol.MaxLimit
	}
	var added []protocol.ScreenColumn
	expressions := []string{q.Where, q.Among, q.TopPer.By, r.q.Weight}
	for i, key := range q.Sort {
		added, expressions = append(added, protocol.ScreenColumn{As: "sort key " + strconv.Itoa(i+1), Of: key.Of}), append(expressions, key.Of)
	}
	q.Columns = slices.Concat(mentioned(q.Columns, expressions...), added, []protocol.ScreenColumn{{As: weightColumn, Of: cmp.Or(r.q.Weight, "1")}})
	rankings, result := make([][]rankedRow, len(periods)), new(protocol.ScreenResult)
	for q.Offset = 0; q.Offset < rows; q.Offset += q.Limit {
		q.Limit = min(rows-q.Offset, protocol.MaxLimit)
		date := 0
		err := r.source.Backtest(&q, result, nil, func() error {
			last := len(result.Columns) - 1
			for row := range result.Rows {
				if keys, ranked := sortKeysOf(result.Columns[last-len(added):last], row); ranked {
					rankings[date] = append(rankings[date], rankedRow{result.Rows[row], keys, result.Columns[last].Numbers[row]})
				}
			}
			date++
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return rankings, nil
}

// sortKeysOf encodes the sort keys of a row. ranked is false if the first key is missing.
func sortKeysOf(columns []protocol.ScreenValues, row int) (keys string, ranked bool) {
	var encoded []byte
	for i := range columns {
		value := ""
		switch c := &columns[i]; {
		case c.Type == protocol.ValueText:
			value = c.Texts[row]
		case c.Type == protocol.ValueSet:
			if texts := c.Sets[row].Texts; len(texts) > 0 {
				value = slices.Min(texts)
			}
		case c.Numbers[row] == 0: // -0 equals 0.
			value = "0"
		case !protocol.IsMissing(c.Numbers[row]):
			value = strconv.FormatFloat(c.Numbers[row], 'x', -1, 64)
		}
		if i == 0 && value == "" {
			return "", false
		}
		encoded = strconv.AppendQuote(encoded, value)
	}
	return string(encoded), true
}

// holdShares makes the rows that have a share of a place the holdings of a period.
func (r *run) holdShares(p *period, rows []rankedRow) error {
	before := len(p.holdings)
	p.holdings = p.holdings[:0]
	limit := r.q.Limit
	if limit == protocol.All {
		limit = len(rows)
	}
	for i, share := range shares(rows, r.q.TopPer.Limit, max(r.q.Offset, 0), limit) {
		if share < 1 && len(r.q.Sort) == 0 {
			return r.unsortedCut(p, len(rows) > limit)
		}
		if share > 0 {
			p.holdings = append(p.holdings, r.newHolding(&rows[i].ScreenRow, rows[i].weight*share))
		}
	}
	added := max(len(p.holdings)-before, 0)
	return cmp.Or(r.count(added), r.reserve(added*holdingBytes))
}

// unsortedCut returns the error for a backtest without a sort that leaves out some matches.
func (r *run) unsortedCut(p *period, exceedsLimit bool) error {
	field, remedy := "top_per", "remove top_per"
	if r.q.Offset > 0 {
		field, remedy = "offset", "remove offset"
	} else if exceedsLimit {
		field, remedy = "limit", fmt.Sprintf("set limit to %d", protocol.All)
	}
	return badRequest("%s: without a sort, only their keys would decide which of the %d matches on %s are held; add a sort key, or %s to hold all",
		field, p.total, dayText(p.from), remedy)
}

// shares returns the fraction of a place that each of the sorted rows gets. perGroup is the limit
// of top_per, or 0.
func shares(rows []rankedRow, perGroup, offset, limit int) []float64 {
	all := make([]float64, len(rows))
	inGroup := map[string]int{} // It counts the rows of each group before the current tie.
	kept := 0                   // It counts those of these rows that top_per keeps.
	for first, end := 0, 0; first < len(rows); first = end {
		tied := map[string]int{}
		for ; end < len(rows) && rows[end].keys == rows[first].keys; end++ {
			tied[rows[end].Group]++
		}
		placesOf := func(group string) int {
			if perGroup == 0 {
				return tied[group]
			}
			return overlap(inGroup[group], tied[group], perGroup)
		}
		places := 0
		for group := range tied {
			places += placesOf(group)
		}
		onPage := overlap(kept-offset, places, limit)
		for i := first; i < end && onPage > 0; i++ {
			all[i] = float64(placesOf(rows[i].Group)*onPage) / float64(tied[rows[i].Group]*places)
		}
		for group, n := range tied {
			inGroup[group] += n
		}
		kept += places
	}
	return all
}

// overlap returns how many of the n places that begin at first are among the places 0 to limit - 1.
func overlap(first, n, limit int) int { return max(min(first+n, limit)-max(first, 0), 0) }
