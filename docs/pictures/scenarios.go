package main

import (
	"errors"
	"fmt"

	"github.com/kamaitachi/kamaitachi/internal/term/benchfmt"
)

// scenarios are the four scenarios, with the rates that the legacy test manual asks for.
var scenarios = []struct {
	id     string
	text   translated
	target float64
}{
	{"period", translated{"1. Subjects over a time range", "1. 多个标的在一段时间内的数据"}, 300},
	{"recent", translated{"2. One subject's recent reports", "2. 单个标的最近的报告"}, 500},
	{"ranking", translated{"3. Many subjects, sorted and paged", "3. 大量标的排序并分页"}, 10_000},
	{"as-of", translated{"4. Subjects at a date", "4. 多个标的在某一日期的数据"}, 300},
}

var rankingRate = translated{
	"On two cores, one node sorts and pages a list of 50 stocks **%s times a second**, and %s times over HTTP ([speed](#speed)).\n",
	"在双核机器上，单个节点每秒可以对 50 只股票排序并分页 **%s 次**，通过 HTTP 为 %s 次（见[速度](#速度)）。\n",
}

// rates returns a scenario's requests per second over HTTP and over the native protocol.
func rates(all results, id string) (overHTTP, native string, err error) {
	http, _, httpErr := all.find(id + "-http/constant")
	direct, _, err := all.find(id + "/get")
	if err := errors.Join(httpErr, err); err != nil {
		return "", "", err
	}
	return benchfmt.Rounded(side(http, subject).QPS.Median), benchfmt.Rounded(side(direct, subject).QPS.Median), nil
}

// rankingSentence returns the sentence on scenario 3 at the top of the README.
func rankingSentence(all results, lang language) (string, error) {
	overHTTP, native, err := rates(all, "ranking")
	return fmt.Sprintf(rankingRate[lang], native, overHTTP), err
}

// scenarioTable returns the README's table of throughputs.
func scenarioTable(all results, lang language) (string, error) {
	t := benchfmt.NewTable(benchfmt.Left(translated{"Requests per second", "每秒请求数"}[lang]),
		benchfmt.Right(translated{"Required", "要求"}[lang], "HTTP", translated{"Native, pipelined", "原生协议（流水线）"}[lang]))
	for _, s := range scenarios {
		overHTTP, native, err := rates(all, s.id)
		if err != nil {
			return "", err
		}
		t.Row(s.text[lang], benchfmt.Rounded(s.target), overHTTP, native)
	}
	return t.Markdown(), nil
}
