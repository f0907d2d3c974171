// Package backtestpage writes a backtest as one HTML page, which has no scripts and loads nothing.
//
// It does without html/template, which would make the linker keep every method of the program. All
// text enters the page through page.add, which escapes it.
package backtestpage

import (
	"cmp"
	_ "embed" // the style
	"fmt"
	"html"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/kamaitachi/kamaitachi/internal/data/screenoption"
	"github.com/kamaitachi/kamaitachi/internal/query/backtest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

//go:embed style.css
var style string

// page is HTML under construction.
type page struct{ strings.Builder }

// add appends markup, and escapes its string arguments.
func (p *page) add(markup string, args ...any) {
	escaped := make([]any, len(args))
	for i, arg := range args {
		if text, ok := arg.(string); ok {
			arg = html.EscapeString(strings.Map(visible, text))
		}
		escaped[i] = arg
	}
	fmt.Fprintf(p, markup, escaped...)
}

// visible replaces the characters that could reorder the text around them, or act on a terminal.
func visible(r rune) rune {
	switch {
	case unicode.IsSpace(r):
		return ' '
	case unicode.IsControl(r), unicode.Is(unicode.Bidi_Control, r):
		return unicode.ReplacementChar
	}
	return r
}

// Write writes the page of a backtest. Its holdings must be those that lacked a price.
func Write(w io.Writer, q *protocol.Returns, r *protocol.Performance) error {
	p := &page{}
	span, tested := "no period", r.Periods.Rows() > 0
	if tested {
		span = Cell(new(r.Periods.Column("from")), 0) + " to " + Cell(new(r.Periods.Column("to")), r.Periods.Rows()-1)
	}
	p.add(`<!doctype html><html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">`+
		`<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">`+
		"<title>Backtest, %s</title>\n<style>\n", span)
	p.WriteString(style)
	p.add("</style></head>\n<body><main><h1>Backtest <span>%s</span></h1>\n", span)
	p.request(q)
	for _, n := range r.Notices {
		p.add("<p class=\"notice\"><b>%s</b> %s</p>\n", n.Code, n.Message)
	}
	summary := SplitSummary(r.Summary)
	p.headline(summary[0])
	if tested {
		p.charts(q, r)
	}
	for i, part := range summary {
		p.table([]string{"Summary", "Risk and ratios"}[i], part)
	}
	p.table("Periods", r.Periods)
	if r.Holdings.Rows() > 0 {
		p.table("Holdings that lacked a price", r.Holdings)
	}
	p.add("<footer>This is a check of a screen, not a trading simulation: it ignores liquidity, market impact and taxes. " +
		"The benchmark and the quantiles bear no costs.</footer></main></body></html>\n")
	_, err := io.WriteString(w, p.String())
	return err
}

// SplitSummary returns a summary as tables that fit a page: the returns, and the ratios if it has
// them. Each begins with the series.
func SplitSummary(summary protocol.Figures) []protocol.Figures {
	i := slices.IndexFunc(summary, func(c protocol.FigureColumn) bool { return c.Name == "max_daily_drawdown" })
	if i < 0 {
		return []protocol.Figures{summary}
	}
	return []protocol.Figures{summary[:i], slices.Concat(summary[:1], summary[i:])}
}

func day(seconds int64) string { return string(protocol.AppendDay(nil, seconds)) }

// request describes what was tested.
func (p *page) request(q *protocol.Returns) {
	named := slices.DeleteFunc(slices.Clone(q.Columns), func(c protocol.ScreenColumn) bool { return c.As == "" })
	p.add("<dl>")
	items := [][2]string{{"Table", q.Table}, {"Topic", q.Topic}, {"Subjects", strings.Join(q.Subjects, ", ")}}
	for _, o := range screenoption.All {
		items = append(items, [2]string{strings.ToUpper(o.Name[:1]) + strings.ReplaceAll(o.Name[1:], "_", " "), o.Text(&q.Screen)})
	}
	for _, item := range slices.Concat(items, [][2]string{{"Columns", screenoption.ColumnsText(named...)},
		{"Condition", q.Where}, {"Sort", screenoption.SortText(q.Sort...)}, {"Holdings", holdings(q)}, {"Known at", knownAt(q)}, {"Trades", trades(q)},
	}) {
		if item[1] != "" {
			p.add("<dt>%s</dt><dd>%s</dd>", item[0], item[1])
		}
	}
	p.add("</dl>\n")
}

func holdings(q *protocol.Returns) string {
	weights := "equally weighted"
	if q.Weight != "" {
		weights = "weighted by " + q.Weight
	}
	text := "all matches, " + weights
	if limit := backtest.Limit(q); limit != protocol.All {
		text = fmt.Sprintf("up to %d, %s", limit, weights)
	}
	if q.Offset > 0 {
		text += fmt.Sprintf(", after the first %d", q.Offset)
	}
	if q.TopPer.By != "" {
		text += fmt.Sprintf(", at most %d per %s", q.TopPer.Limit, q.TopPer.By)
	}
	return text
}

func knownAt(q *protocol.Returns) string {
	switch {
	case q.Known.For(&q.Screen) == protocol.KnownByDay:
		return day(q.KnownAt.Seconds)
	case q.Known == protocol.KnownLatest:
		return "latest, which looks ahead"
	case q.Lag != 0:
		return fmt.Sprintf("at%+dd", q.Lag)
	}
	return "each date"
}

func trades(q *protocol.Returns) string {
	text := fmt.Sprintf("at %s, delay %d, cost %s%% a side", q.Price, q.Delay.Or(protocol.DefaultDelay), strconv.FormatFloat(100*q.Cost, 'g', 6, 64))
	if q.ZeroIsLoss {
		text += "; a last price of 0 is a total loss"
	}
	return text + "; dividends count only if the price includes them"
}

// headline shows the statistics of the portfolio, which is the first row of the summary.
func (p *page) headline(summary protocol.Figures) {
	p.add(`<ul class="headline">`)
	for i := 1; i < len(summary); i++ {
		p.add("<li><b>%s</b>%s</li>", Cell(&summary[i], 0), title(summary[i].Name))
	}
	p.add("</ul>\n")
}

// title returns the heading of a column.
func title(column string) string {
	special := map[string]string{"rank_ic": "rank IC", "rank_ic_t": "t of rank IC", "sharpe": "Sharpe", "sortino": "Sortino"}[column]
	return cmp.Or(special, strings.ReplaceAll(column, "_", " "))
}

func (p *page) table(heading string, f protocol.Figures) {
	class := func(c *protocol.FigureColumn) string {
		if c.Type == protocol.ValueNumber {
			return "number"
		}
		return "text"
	}
	p.add(`<section><h2>%s</h2><div class="scroll" tabindex="0"><table><thead><tr>`, heading)
	for i := range f {
		p.add(`<th class="%s">%s</th>`, class(&f[i]), title(f[i].Name))
	}
	p.add("</tr></thead><tbody>\n")
	for row := range f.Rows() {
		p.add("<tr>")
		for i := range f {
			p.add(`<td class="%s">%s</td>`, class(&f[i]), Cell(&f[i], row))
		}
		p.add("</tr>\n")
	}
	p.add("</tbody></table></div></section>\n")
}

// Cell returns a value of a backtest as people read it: rounded, and most as percentages.
func Cell(c *protocol.FigureColumn, row int) string {
	if c.Type == protocol.ValueText {
		return c.Texts[row]
	}
	x := c.Numbers[row]
	switch {
	case math.IsNaN(x):
		return "-"
	case c.Type == protocol.ValueDate:
		return day(int64(x) * protocol.SecondsPerDay)
	case c.Name == "matches", c.Name == "held", strings.HasSuffix(c.Name, "_price"):
		return strconv.FormatFloat(x, 'f', -1, 64)
	case slices.Contains([]string{"sharpe", "sortino", "beta", "information_ratio", "rank_ic_t"}, c.Name):
		return strconv.FormatFloat(x, 'f', 2, 64)
	case strings.HasSuffix(c.Name, "equity"), c.Name == "rank_ic":
		return strconv.FormatFloat(x, 'f', 3, 64)
	}
	return strconv.FormatFloat(100*x, 'f', 2, 64) + "%"
}

// charts draws the equity curve, the drawdown and the returns of the quantiles.
func (p *page) charts(q *protocol.Returns, r *protocol.Performance) {
	step, days, portfolio, benchmark := curves(r)
	equity := []line{{backtest.Portfolio, "portfolio", portfolio}}
	if q.Benchmark != "" {
		equity = append(equity, line{q.Benchmark, "benchmark", benchmark})
	}
	p.lineChart("Equity curve", "Cumulative return at the end of each "+step, days, equity)
	drawdown, peak := make([]float64, len(portfolio)), 0.0
	for i, x := range portfolio {
		peak = max(peak, x)
		drawdown[i] = (1+x)/(1+peak) - 1
	}
	p.add(`<div class="pair">`)
	p.lineChart("Drawdown", "Fall from the previous peak", days, []line{{backtest.Portfolio, "drawdown", drawdown}})
	var names, empty []string
	var totals []float64
	for row, series := range r.Summary.Column("series").Texts {
		if series == backtest.Quantile(len(names)+1) {
			names, totals = append(names, series), append(totals, r.Summary.Column("total_return").Numbers[row])
			if math.IsNaN(totals[len(totals)-1]) {
				empty = append(empty, series)
			}
		}
	}
	if len(names) > 0 {
		caption := "Total return of all matches by the first sort key; q1 has its lowest values"
		if len(empty) > 0 {
			caption += ". Missing, because empty in a period: " + strings.Join(empty, ", ")
		}
		p.barChart("Quantile returns", caption, names, totals)
	}
	p.add("</div>\n")
}

// curves returns the cumulative returns by day, or by period if the days make no line.
func curves(r *protocol.Performance) (step string, days, portfolio, benchmark []float64) {
	if column := r.Periods.Column; r.Days.Rows() < 2 {
		days = slices.Concat(column("from").Numbers[:1], column("to").Numbers)
		return "period", days, growth(column("return").Numbers), growth(column(backtest.Benchmark).Numbers)
	}
	gains := func(column string) (all []float64) {
		for _, equity := range r.Days.Column(column).Numbers {
			all = append(all, equity-1)
		}
		return all
	}
	return "day", r.Days.Column("day").Numbers, gains("equity"), gains("benchmark_equity")
}

// growth returns the cumulative return at the start and after each period.
func growth(returns []float64) []float64 {
	all := []float64{0}
	for _, r := range returns {
		all = append(all, (1+all[len(all)-1])*(1+r)-1)
	}
	return all
}
