package main

import (
	"fmt"

	"github.com/kamaitachi/kamaitachi/bench/compare"
	"github.com/kamaitachi/kamaitachi/internal/term/benchfmt"
)

var (
	better = translated{"%s× better", "领先 %s 倍"}
	worse  = translated{"%s× worse", "落后 %s 倍"}
	equal  = translated{"about equal", "大致相当"}
)

// advantageAt returns how many times better Kamaitachi is than the peer, at a value of a ratio.
// Below 1, it loses.
func advantageAt(l *compare.LineResult, ratio float64) float64 {
	if l.AtMost {
		return 1 / ratio
	}
	return ratio
}

// advantage returns the advantage in the median round.
func advantage(l *compare.LineResult) float64 { return advantageAt(l, l.Figure.Median) }

// clearLoss is the factor from which a loss in the median round counts, whatever other rounds show.
const clearLoss = 1.1

// aboutEqual reports whether each side has won or tied in some round. One lucky round does not hide
// a clear loss.
func aboutEqual(l *compare.LineResult) bool {
	return l.Figure.Min <= 1 && 1 <= l.Figure.Max && advantage(l) > 1/clearLoss
}

func loses(l *compare.LineResult) bool { return advantage(l) < 1 && !aboutEqual(l) }

// factor describes an advantage by a number of at least 1, so that wins and losses read alike.
func factor(advantage float64, lang language) string {
	if advantage < 1 {
		return fmt.Sprintf(worse[lang], benchfmt.Rounded(1/advantage))
	}
	return fmt.Sprintf(better[lang], benchfmt.Rounded(advantage))
}

// verdict describes the median of a ratio.
func verdict(l *compare.LineResult, lang language) string {
	if aboutEqual(l) {
		return equal[lang]
	}
	return factor(advantage(l), lang)
}

// emphasizedVerdict returns the verdict as Markdown, in bold if it is a loss.
func emphasizedVerdict(l *compare.LineResult, lang language) string {
	if loses(l) {
		return "**" + verdict(l, lang) + "**"
	}
	return verdict(l, lang)
}

// roundRange describes the worst and the best round of a ratio.
func roundRange(l *compare.LineResult) string {
	a, b := advantageAt(l, l.Figure.Min), advantageAt(l, l.Figure.Max)
	return factor(min(a, b), english) + " to " + factor(max(a, b), english)
}
