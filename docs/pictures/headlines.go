package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/bench/compare"
	"github.com/kamaitachi/kamaitachi/internal/term/benchfmt"
)

// language is an index of a translated text.
type language int

const (
	english language = iota
	chinese
)

type translated [2]string

// headline is a text about the ratio with an ID.
type headline struct {
	id   string
	text translated
}

// headlineSubjects is the size of the market that the headlines name.
const headlineSubjects = 5_000

var againstArrays = translated{"The same, against ready arrays in the caller's process", "同上，对方在调用方进程内使用现成数组"}

// headlineRows are the rows of the README's table.
var headlineRows = []headline{
	{"screen-newest/best", translated{"Screen 5,000 stocks, with our columns cached", "筛选 5,000 只股票，我方的列已缓存"}},
	{"screen-newest/numpy", againstArrays},
	{"screen-past-new/best", translated{"Screen them at a new past date each time", "每次在新的历史日期上筛选"}},
	{"screen-past-new/numpy", againstArrays},
	{"app-screener/polars", translated{"An application's screener, over HTTP with notices", "应用的选股器，通过 HTTP，带提示"}},
	{"ranking-computed/best", translated{"Rank 50 stocks, pipelined; the peer ranks them in Lua", "给 50 只股票排名（流水线），对方用 Lua 计算"}},
	{"ranking/get", translated{"Rank 50 stocks, pipelined; the peer returns a stored result", "给 50 只股票排名（流水线），对方返回现成结果"}},
	{"writes/etcd", translated{"Write durably to three nodes", "持久化写入三个节点"}},
}

var (
	screenerLoss  = translated{"An application's screener over HTTP takes more CPU than in %s.", "应用通过 HTTP 选股比 %s 更耗 CPU。"}
	pastValueLoss = translated{"A screen by past P/E over HTTP takes more CPU than in %s.", "通过 HTTP 按历史市盈率筛选比 %s 更耗 CPU。"}
	gatewayLoss   = translated{"An application's requests take more CPU through our gateway than through %s.", "应用的请求经我方网关比经 %s 更耗 CPU。"}
	derivedLoss   = translated{"A screen by growth or ranks takes more CPU than in %s on ready arrays.", "按增长率或排名筛选比 %s 在现成数组上计算更耗 CPU。"}
	peerSeparator = translated{" or ", " 或 "}
)

// headlineLosses are printed only while the reports show the loss. %s is the peer.
var headlineLosses = []headline{
	{"ranking/get", translated{"Computing a ranking takes more CPU than a %s of a stored result.", "计算一次排名比用 %s 读取现成结果更耗 CPU。"}},
	{"trading-publish/publish", translated{"Computing and pushing a watchlist takes more CPU than a %s of a ready message.",
		"计算并推送一个自选股列表比用 %s 发送现成消息更耗 CPU。"}},
	{"screen-past-new/best", translated{"A screen at a new past date takes more CPU than in %s.", "在新的历史日期上筛选比 %s 更耗 CPU。"}},
	{"screen-newest/numpy", translated{"A screen takes more CPU than in %s on ready arrays.", "筛选比 %s 在现成数组上计算更耗 CPU。"}},
	{"screen-past-new/numpy", translated{"A screen of the past takes more CPU than in %s on ready arrays.", "历史筛选比 %s 在现成数组上计算更耗 CPU。"}},
	{"screen-periods/numpy", derivedLoss}, {"screen-groups/numpy", derivedLoss}, {"screen-past-periods/numpy", derivedLoss},
	{"app-screener/polars", screenerLoss}, {"app-screener/numpy", screenerLoss},
	{"app-past/polars", pastValueLoss}, {"app-past/numpy", pastValueLoss},
	{"app-gateway-watchlist/nginx", gatewayLoss}, {"app-gateway-chart/nginx", gatewayLoss},
	{"screen-past-first/polars", translated{"The first past screen after a node's start takes more CPU than in %s.",
		"节点启动后的首次历史筛选比 %s 更耗 CPU。"}},
	{"research-panel/polars", translated{"A panel of factors takes more CPU than in %s.", "计算因子面板比 %s 更耗 CPU。"}},
	{"research-ranks/polars", translated{"A panel with ranks inside windows takes more CPU than in %s.", "计算窗口内含排名的面板比 %s 更耗 CPU。"}},
	{"research-join/polars", translated{"An as-of join takes more CPU than in %s.", "按时点连接（as-of join）比 %s 更耗 CPU。"}},
	{"research-backtest/polars", translated{"A backtest takes more CPU than in %s.", "回测比 %s 更耗 CPU。"}},
	{"import-cluster/sqlite", translated{"An import into three nodes is slower than into one %s file.", "导入三个节点比导入单个 %s 文件慢。"}},
}

var (
	headlineCaption = translated{
		"Requests per second of server CPU time; higher is better. Rows use the native protocol unless they say otherwise (%s, %d cores).\n\n",
		"下表是服务端每秒 CPU 时间完成的请求数，越高越好。未注明的行使用原生协议（%s，%d 核）。\n\n",
	}
	requestTitle = translated{"Request", "请求"}
	peerTitle    = translated{"Best peer", "最快的对比系统"}
	lossesTitle  = translated{"\nWhere Kamaitachi loses:\n\n", "\nKamaitachi 落后的项目：\n\n"}
)

// headlineTable returns the README's table. Its rates are per second of CPU time, because a node
// has more callers than a database: rates per second of wall time would hide a loss.
func headlineTable(r *compare.Report, lang language) (string, error) {
	if r.Subjects != headlineSubjects {
		return "", fmt.Errorf("the README describes %d subjects, but the report has %d", headlineSubjects, r.Subjects)
	}
	t := benchfmt.NewTable(benchfmt.Left(requestTitle[lang]), benchfmt.Right("Kamaitachi", peerTitle[lang]))
	for _, row := range headlineRows {
		b, l, err := results(r.Contests).find(row.id)
		if err != nil {
			return "", err
		}
		t.Row(row.text[lang], perCoreSecond(side(b, subject)), l.Peer+": "+perCoreSecond(side(b, l.Peer)))
	}
	return fmt.Sprintf(headlineCaption[lang], r.Machine.CPU, r.Machine.Cores) + t.Markdown(), nil
}

// losses returns the README's list of losses. A missing measurement is an error, so that a loss
// cannot leave the list unnoticed.
func losses(all results, lang language) (string, error) {
	var sentences []string
	winners := map[string][]string{}
	for _, item := range headlineLosses {
		_, l, err := all.find(item.id)
		if err != nil {
			return "", err
		}
		if sentence := item.text[lang]; loses(l) {
			sentences, winners[sentence] = append(sentences, sentence), append(winners[sentence], l.Peer)
		}
	}
	text := lossesTitle[lang]
	for _, sentence := range slices.Compact(sentences) {
		text += "- " + fmt.Sprintf(sentence, strings.Join(slices.Compact(winners[sentence]), peerSeparator[lang])) + "\n"
	}
	return text, nil
}
