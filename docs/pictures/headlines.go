package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/bench/compare"
	"github.com/kamaitachi/kamaitachi/internal/term/benchfmt"
)

// headline is a row of the table of speed, which the READMEs and benchmarksPage share.
type headline struct {
	benchmark string
	text      translated
	// also is the ID of a ratio against a peer other than the best ones, which are always shown.
	also string
}

// headlineSubjects is the size of the market that the headlines name.
const headlineSubjects = 5_000

var headlines = []headline{
	{"screen-newest", translated{"Screen 5,000 stocks, with cached columns", "筛选 5,000 只股票，列已缓存"}, "screen-newest/best/postgresql"},
	{"screen-past-new", translated{"Screen their statements at a new past date", "在新的历史日期上筛选财报"}, "screen-past-new/best/postgresql"},
	{"app-past", translated{"Screen by P/E at a new past date, over HTTP", "在新的历史日期上按市盈率筛选，通过 HTTP"}, ""},
	{"day-screener", translated{"The example application's screener with varied filters, over HTTP", "示例应用的选股器，筛选条件各不相同，通过 HTTP"}, ""},
	{"day-live", translated{"Update one of 300 live pages, at 10 writes a second", "每秒 10 次写入时，更新 300 个实时页面中的一个"}, ""},
	{"trading-publish", translated{"Compute and push a watchlist; the peer has it ready", "计算并推送一个自选股列表，对方发送现成消息"}, ""},
	{"ranking", translated{"Rank 50 stocks, pipelined; the peer has the result stored", "给 50 只股票排名（流水线），对方返回现成结果"}, ""},
}

var (
	headlineCaption = translated{
		"Server CPU time per request in microseconds; less is better (%s, %d cores).\n\n",
		"每个请求的服务端 CPU 时间，单位为微秒，越少越好（%s，%d 核）。\n\n",
	}
	requestTitle = translated{"Request", "请求"}
	peerTitle    = translated{"Peers", "对比系统"}
	verdictTitle = translated{"Kamaitachi is", "Kamaitachi 的表现"}
	noPeer       = translated{"none", "无"}
)

// ratios returns the benchmark of a headline, and its ratios against peers. They include each
// ratio that resultsPage shows against another system, so that a row cannot omit a loss.
func (h headline) ratios(run *compare.Report) (*compare.ContestResult, []*compare.LineResult, error) {
	all := results(run.Contests)
	b := all.benchmark(h.benchmark)
	if b == nil || side(b, subject).ServerCPU.Median == 0 {
		return nil, nil, fmt.Errorf("the reports have no measurement of %s", h.benchmark)
	}
	ratios, err := peerRatios(run, b)
	if err != nil {
		return nil, nil, err
	}
	if h.also != "" {
		_, also, err := all.find(h.also)
		if err != nil {
			return nil, nil, err
		}
		ratios = slices.Insert(ratios, 0, also)
	}
	if slices.ContainsFunc(ratios, func(l *compare.LineResult) bool { return l.Metric != "CPU" }) {
		return nil, nil, fmt.Errorf("the table of speed compares CPU time, but %s has another metric", b.ID)
	}
	for i, l := range ratios {
		ratios[i] = asQuotient(b, l)
	}
	return b, ratios, nil
}

// asQuotient returns a ratio as a reader of the table of speed would compute it, from the two times
// in its row. The sides are about equal if those differ by less than the factor clearLoss.
func asQuotient(b *compare.ContestResult, l *compare.LineResult) *compare.LineResult {
	shown := func(label string) float64 { return benchfmt.Round(side(b, label).ServerCPU.Median) }
	row, quotient := *l, shown(subject)/shown(l.Peer)
	row.AtMost = true
	row.Figure.Median, row.Figure.Min, row.Figure.Max = quotient, quotient/clearLoss, quotient*clearLoss
	return &row
}

// headlineTable returns the table of speed. It compares CPU time, because a node has more callers
// than a database: rates per second of wall time would hide a loss.
func headlineTable(run *compare.Report, lang language) (string, error) {
	table := markdownRow(requestTitle[lang], "Kamaitachi", peerTitle[lang], verdictTitle[lang]) + markdownRow("---", "---:", "---:", "---")
	for _, h := range headlines {
		b, ratios, err := h.ratios(run)
		if err != nil {
			return "", err
		}
		var peers, verdicts []string
		for _, l := range ratios {
			peers = append(peers, l.Peer+": "+microseconds(b, l.Peer))
			verdicts = append(verdicts, emphasizedVerdict(l, lang))
		}
		if len(ratios) == 0 {
			peers = []string{noPeer[lang]}
		}
		table += markdownRow(h.text[lang], microseconds(b, subject), cellLines(peers), cellLines(verdicts))
	}
	return fmt.Sprintf(headlineCaption[lang], run.Machine.CPU, run.Machine.Cores) + table, nil
}

// microseconds returns the server's CPU time per request of a side.
func microseconds(b *compare.ContestResult, label string) string {
	return benchfmt.Rounded(side(b, label).ServerCPU.Median)
}

// cellLines returns a cell of several lines. They do not wrap, so that each peer stays beside its
// verdict in the next cell.
func cellLines(lines []string) string {
	const noBreakSpace = "\u00a0"
	return strings.ReplaceAll(strings.Join(lines, "<br>"), " ", noBreakSpace)
}

// markdownRow returns a row of a table whose cells are Markdown already.
func markdownRow(cells ...string) string { return "| " + strings.Join(cells, " | ") + " |\n" }
