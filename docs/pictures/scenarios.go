package main

import (
	"errors"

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

// scenarioTable returns the README's table of throughputs.
func scenarioTable(all results, lang language) (string, error) {
	t := benchfmt.NewTable(benchfmt.Left(translated{"Requests per second", "每秒请求数"}[lang]),
		benchfmt.Right(translated{"Required", "要求"}[lang], "HTTP", translated{"Native, pipelined", "原生协议（流水线）"}[lang]))
	for _, s := range scenarios {
		overHTTP, _, httpErr := all.find(s.id + "-http/constant")
		direct, _, err := all.find(s.id + "/get")
		if err := errors.Join(httpErr, err); err != nil {
			return "", err
		}
		t.Row(s.text[lang], benchfmt.Rounded(s.target), benchfmt.Rounded(side(overHTTP, subject).QPS.Median), benchfmt.Rounded(side(direct, subject).QPS.Median))
	}
	return t.Markdown(), nil
}
