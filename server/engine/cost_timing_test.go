package engine_test

import (
	"fmt"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// BenchmarkCost reports the seconds that a billion of screen_cost takes, for each form of
// expression, without cached columns.
func BenchmarkCost(b *testing.B) {
	const subjects, days = 256, 1600
	limited := openDaily(b, subjects, 8, false, engine.Options{ScreenCost: 1})
	e := openDaily(b, subjects, days, true, engine.Options{ColumnBytes: -1})
	for _, form := range [][2]string{
		{"arithmetic", "close * close + close / 3 - abs(close - 7) * (close + 1)"},
		{"power", "ln(close) + close ^ 1.5 + exp(close / 1000)"},
		{"rank", "rank(close) + pct(-close) + median(close)"},
		{"ago", "ago(close, 300d) + ago(close, 600d)"},
		{"ago-months", "ago(close, 11m) + ago(close, 2y)"},
		{"mean", "mean(close, 250d)"},
		{"mean-dated", "mean(close, 1y)"},
		{"mean-last", "mean(close, last 250d)"},
		{"median", "median(close, 250d)"},
		{"corr", "corr(close, close * close, 250d)"},
		{"ema", "ema(close, 26d)"},
		{"drawdown", "drawdown(close, 250d)"},
		{"every-days", "mean(close, 500d, every = 5d)"},
		{"every-month", "mean(close, 24m, every = 1m)"},
		{"nested", "mean(mean(close, 50d), 200d)"},
		{"nested-short", "mean(corr(close, close * close, 10d), 200d)"},
		{"nested-median", "mean(median(close, 500d), 500d)"},
		{"nested-dated", "mean(mean(close, 3m), 200d)"},
		{"nested-last", "mean(mean(close, last 30d), 200d)"},
		{"nested-every-days", "mean(mean(close, 100d, every = 5d), 300d)"},
		{"nested-every-month", "mean(mean(close + 1, 24m, 1, every = 1m), 300d, 1)"},
		{"nested-yoy", "mean(yoy(close), 300d)"},
		{"nested-fy", "mean(fy(close), 300d)"},
		{"nested-ahead", "mean(ahead(close, 1m), 300d, 1)"},
		{"nested-streak", "mean(streak(close > 0, 1d), 300d)"},
		{"dates", "mean(days(report_date, at), 300d)"},
		{"join", "mean(close / fin.rev, 300d)"},
		{"join-ttm", "mean(close / ttm(fin.rev), 300d)"},
		{"other-subject", `mean(close / of("` + marketKey(0) + `", close), 300d)`},
		{"quarters", "mean(fin.rev, 12q)"},
	} {
		b.Run(form[0], func(b *testing.B) {
			q := protocol.Screen{Table: "px", Columns: []protocol.ScreenColumn{{As: "x", Of: form[1]}}, Limit: subjects,
				At: protocol.At(days * protocol.SecondsPerDay)}
			var r protocol.ScreenResult
			var cost float64
			rejection := fmt.Sprint(limited.Screen(b.Context(), &q, &r))
			if _, err := fmt.Sscanf(rejection, "the screen costs %f", &cost); err != nil {
				b.Fatal(rejection)
			}
			for b.Loop() {
				if err := e.Screen(b.Context(), &q, &r); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/cost, "s/billion")
		})
	}
}
