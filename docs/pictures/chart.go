package main

import (
	"fmt"
	"math"

	"github.com/kamaitachi/kamaitachi/bench/compare"
	"github.com/kamaitachi/kamaitachi/internal/term/benchfmt"
)

type bar struct{ id, label string }

// bars are the ratios that the chart shows.
var bars = []bar{
	{"screen-past/best", "Screen at one past date, cached"},
	{"screen-past-new/best", "Screen at a new date each time"},
	{"screen-newest/best", "Screen of the newest values, cached"},
	{"screen-newest/numpy", "Newest screen, against ready arrays"},
	{"screen-past-new/numpy", "Past screen, against ready arrays"},
	{"app-screener/polars", "Application's screener over HTTP"},
	{"app-screener/numpy", "The same, against ready arrays"},
	{"app-past/polars", "Screen by past P/E over HTTP"},
	{"windows-newest/best", "Windows, cached"},
	{"windows-past/best", "Windows at a new date each time"},
	{"ranking-computed/best", "Ranking, computed by both"},
	{"writes/etcd", "Durable writes"},
	{"import-cluster/sqlite", "Import into three nodes"},
	{"gateway-native/haproxy", "Gateway"},
	{"ranking/get", "Ranking, precomputed by the peer"},
	{"period/get", "Period, precomputed by the peer"},
}

// speed draws each ratio as a bar on a logarithmic scale: wins to the right, losses to the left.
func speed(r results) (string, error) {
	const title = "Kamaitachi against the best peer: times better or worse (logarithmic scale)"
	const top, step, height, left, width = 42, 22, 15, 490, 280
	var ratios []*compare.LineResult
	low, high := 0.0, 0.1
	for _, bar := range bars {
		_, l, err := r.find(bar.id)
		if err != nil {
			return "", err
		}
		ratios = append(ratios, l)
		v := math.Log10(advantage(l))
		low, high = min(low, v), max(high, v)
	}
	scale := width / (high - low)
	zero := left - low*scale
	bottom := top + step*len(bars)
	c := newCanvas(860, bottom+8, title)
	c.text(20, 26, 15, ink, "start", title)
	for i, bar := range bars {
		l, y := ratios[i], top+step*i
		length := math.Abs(math.Log10(advantage(l))) * scale
		x, color, anchor, textX, text := zero, ours, "start", zero+length+6, benchfmt.Rounded(advantage(l))+"× better"
		if advantage(l) < 1 {
			x, color, anchor, textX, text = zero-length, loss, "end", zero-length-6, benchfmt.Rounded(1/advantage(l))+"× worse"
		}
		if aboutEqual(l) {
			color, text = faint, "about equal"
		}
		c.text(20, y+12, 13, ink, "start", bar.label)
		c.text(265, y+12, 12, faint, "start", l.Peer+", "+l.Metric)
		fmt.Fprintf(c, `<rect x="%.1f" y="%d" width="%.1f" height="%d" fill="%s"/>`+"\n", x, y, max(length, 1), height, color)
		c.text(int(textX), y+12, 12, ink, anchor, text)
	}
	fmt.Fprintf(c, `<path d="M%.1f %dV%d" stroke="%s"/>`+"\n", zero, top-4, bottom-3, faint)
	return c.end(), nil
}
