package main

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/bench/compare"
)

// worstLosses is the number of losses that the chart shows beside the table of speed.
const worstLosses = 3

// chartBars returns the ratios of the table of speed and the largest other losses, the best first.
func chartBars(run *compare.Report, losses []comparison) ([]comparison, error) {
	bars := slices.Clone(losses[:min(len(losses), worstLosses)])
	for _, h := range headlines {
		b, ratios, err := h.ratios(run)
		if err != nil {
			return nil, err
		}
		for _, l := range ratios {
			bars = append(bars, comparison{b, l})
		}
	}
	slices.SortStableFunc(bars, func(a, b comparison) int { return cmp.Compare(advantage(b.ratio), advantage(a.ratio)) })
	return bars, nil
}

// speed draws each ratio as a bar on a logarithmic scale: wins to the right, losses to the left.
func speed(bars []comparison) string {
	const title = "Kamaitachi against its peers: times better or worse (logarithmic scale)"
	const top, step, height, left, width = 42, 22, 15, 420, 340
	low, high := 0.0, 0.1
	for _, bar := range bars {
		v := math.Log10(advantage(bar.ratio))
		low, high = min(low, v), max(high, v)
	}
	scale := width / (high - low)
	zero := left - low*scale
	bottom := top + step*len(bars)
	c := newCanvas(860, bottom+8, title)
	c.text(20, 26, 15, ink, "start", title)
	for i, bar := range bars {
		l, y := bar.ratio, top+step*i
		length := math.Abs(math.Log10(advantage(l))) * scale
		x, color, anchor, textX := zero, ours, "start", zero+length+6
		if advantage(l) < 1 {
			x, color, anchor, textX = zero-length, loss, "end", zero-length-6
		}
		if aboutEqual(l) {
			color = faint
		}
		c.text(20, y+12, 13, ink, "start", bar.benchmark.ID)
		c.text(175, y+12, 12, faint, "start", l.Peer+", "+l.Metric)
		fmt.Fprintf(c, `<rect x="%.1f" y="%d" width="%.1f" height="%d" fill="%s"/>`+"\n", x, y, max(length, 1), height, color)
		c.text(int(textX), y+12, 12, ink, anchor, verdict(l, english))
	}
	fmt.Fprintf(c, `<path d="M%.1f %dV%d" stroke="%s"/>`+"\n", zero, top-4, bottom-3, faint)
	return c.end()
}
