package backtest

import (
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// splitTolerance is how far the ratio of two prices may be from a whole number, as a fraction of
// it, to look like a split. It allows for the market's move on that day.
const splitTolerance = 0.03

// looksLikeSplit reports whether the price has risen or fallen by about a whole factor.
func (j jump) looksLikeSplit() bool {
	whole := math.Round(j.size())
	return whole >= 2 && math.Abs(j.size()-whole) <= splitTolerance*whole
}

// addTradeNotices adds the notices about trades to those of the screen.
func (r *run) addTradeNotices() {
	r.addLookAhead()
	if len(r.suspects) > 0 {
		key := slices.Min(slices.Collect(maps.Keys(r.suspects)))
		j := r.suspects[key]
		r.setNotice(protocol.NoticeUnadjustedPrice, len(r.suspects), "the price of %s moves as at a split, such as that of %q from %.6g to %.6g on %s; "+
			"unless the move is real, set price to an indicator that is adjusted for splits, or store the ratios (docs/guides/markets.md#splits)",
			subjectsText(len(r.suspects)), key, j.before.price, j.after.price, dayText(j.after.day))
	}
	if len(r.zeros) > 0 {
		key := slices.Min(slices.Collect(maps.Keys(r.zeros)))
		r.setNotice(protocol.NoticeZeroPrice, len(r.zeros), "the prices of %s end with 0, such as those of %q on %s, and the last positive one was used; "+
			"set zero_is_loss if 0 means a total loss and not a suspension", subjectsText(len(r.zeros)), key, dayText(r.zeros[key]))
	}
}

// addLookAhead finds purchases that precede the day up to which their screen saw reports. As in a
// screen, the known_at "latest" asks for hindsight, and gets no notice.
func (r *run) addLookAhead() {
	early, example := map[int32]bool{}, ""
	for i := range r.periods {
		p, known := &r.periods[i], r.q.Single(i).KnownAt
		for _, h := range p.holdings {
			if known.Seconds == protocol.MaxTime || h.note == NotBought || dayOf(known.Seconds) <= max(h.bought.day, p.from) {
				continue
			}
			if early[h.subject] = true; example == "" {
				example = fmt.Sprintf("on %s with what was known on %s", dayText(h.bought.day), dayText(dayOf(known.Seconds)))
			}
		}
	}
	if len(early) > 0 {
		r.setNotice(protocol.NoticeLookAhead, len(early), "the purchases of %s precede known_at, such as one %s; set known_at to at, or use a longer delay",
			subjectsText(len(early)), example)
	}
}

// setNotice adds a notice, which replaces another of its code.
func (r *run) setNotice(code string, count int, format string, args ...any) {
	r.notices = slices.DeleteFunc(r.notices, func(n protocol.Notice) bool { return n.Code == code })
	r.notices = append(r.notices, protocol.Notice{Code: code, Count: count, Message: fmt.Sprintf(format, args...)})
}

func subjectsText(n int) string {
	if n == 1 {
		return "1 subject"
	}
	return fmt.Sprintf("%d subjects", n)
}

func dayText(day int64) string { return string(protocol.AppendDay(nil, day*protocol.SecondsPerDay)) }
