package backtest

import (
	"maps"
	"math"
	"slices"
	"unsafe"
)

// A price that jumps by a recorded split ratio would turn the split into a gain or a loss, so such
// a backtest is rejected. Ratios are read only for the few subjects whose prices jump.

// Splits describes the split ratios that are recorded for the prices of a backtest.
type Splits struct {
	// Ratios lists the indicators that may hold ratios, each as TABLE.INDICATOR.
	Ratios []string
	// Applied is true if Source.Prices adjusts the prices for splits.
	Applied bool
}

const (
	// minSplit is the smallest ratio that is examined. A smaller split cannot be told from an
	// ordinary move of a price that is already adjusted.
	minSplit = 1.2
	// minJump is the smallest move that can match such a ratio.
	minJump = 1.14
)

// jump is a large move between consecutive prices.
type jump struct{ before, after quote }

// size returns the factor by which the price has risen or fallen.
func (j jump) size() float64 {
	return max(j.before.price, j.after.price) / min(j.before.price, j.after.price)
}

// matches reports whether the jump is that of a split, in either direction. The tolerance for the
// market's move on that day grows with the ratio, up to about 15 %.
func (j jump) matches(ratio float64) bool {
	split := math.Abs(math.Log(ratio))
	return split >= math.Log(minSplit) && math.Abs(math.Log(j.size())-split) <= min(split/4, 0.15)
}

// jumps returns the moves by at least minJump, oldest first.
func (h *history) jumps() (all []jump) {
	for i := 1; i < len(h.quotes); i++ {
		if before, after := h.quotes[i-1], h.quotes[i]; before.price >= minJump*after.price || after.price >= minJump*before.price {
			all = append(all, jump{before, after})
		}
	}
	return all
}

// noteJumps records those of a subject's jumps that are part of a trade. held is false if the trade
// only counts in a quantile.
func (r *run) noteJumps(key string, jumps []jump, t *trade, held bool) {
	for _, j := range jumps {
		if t.note == NotBought || j.before.day < t.bought.day || j.after.day > t.sold.day {
			continue
		}
		if len(r.splits.Ratios) > 0 {
			r.jumps[key], r.held = append(r.jumps[key], j), r.held+2*int(unsafe.Sizeof(j))
		}
		// In a whole market some price always halves, so mere matches get no notice.
		if _, noted := r.suspects[key]; held && !noted && j.looksLikeSplit() {
			r.suspects[key] = j
		}
	}
}

// checkSplits rejects a backtest in which a price jumps by a recorded ratio.
func (r *run) checkSplits() error {
	keys := slices.Sorted(maps.Keys(r.jumps))
	for _, name := range r.splits.Ratios {
		var rejected error
		err := r.readHistories(name, keys, r.firstDay, r.lastDay, func(key string, ratios *history) {
			for _, j := range r.jumps[key] {
				ratio := 1.0
				for _, q := range ratios.quotes[ratios.search(j.before.day+1):ratios.search(j.after.day+1)] {
					ratio *= q.price
				}
				if rejected == nil && j.matches(ratio) {
					rejected = r.splitError(key, j, name, ratio)
				}
			}
		})
		if err != nil {
			return err
		}
		if rejected != nil {
			return rejected
		}
	}
	return nil
}

func (r *run) splitError(key string, j jump, ratios string, ratio float64) error {
	remedy := "use a price that is adjusted for splits, or have this one adjusted: set splits of its table to " + ratios +
		", and mark the price as per_share"
	if r.splits.Applied {
		remedy = "that is its value after the adjustment for splits, so either the stored price is already adjusted and must not be " +
			"marked as per_share, or the ratio is wrong"
	}
	return badRequest("price: %.80q of %.80q moves from %.6g to %.6g on %s, which matches the split ratio %.6g in %s; %s (docs/guides/markets.md#splits)",
		r.q.Price, key, j.before.price, j.after.price, dayText(j.after.day), ratio, ratios, remedy)
}
