package main

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/bench/compare"
	"github.com/kamaitachi/kamaitachi/internal/term/benchfmt"
)

// comparison is a ratio with its benchmark.
type comparison struct {
	benchmark *compare.ContestResult
	ratio     *compare.LineResult
}

// otherLosses returns the losses against other systems that the table of speed does not show, the
// largest first. A missing measurement is an error, so that a loss cannot leave the list unnoticed.
func otherLosses(run *compare.Report) ([]comparison, error) {
	var losses []comparison
	for _, b := range run.Contests {
		if slices.ContainsFunc(headlines, func(h headline) bool { return h.benchmark == b.ID }) {
			continue
		}
		ratios, err := peerRatios(run, b)
		if err != nil {
			return nil, err
		}
		for _, l := range ratios {
			if loses(l) {
				losses = append(losses, comparison{b, l})
			}
		}
	}
	slices.SortStableFunc(losses, func(a, b comparison) int { return cmp.Compare(advantage(a.ratio), advantage(b.ratio)) })
	return losses, nil
}

var lossRange = translated{
	"\nIn [%d other comparisons](docs/benchmarks.md#other-losses), Kamaitachi is %s to %s times worse than a peer.\n",
	"\n在[其他 %d 项对比](docs/benchmarks.md#other-losses)中，Kamaitachi 比对比系统差 %s 到 %s 倍。\n",
}

// lossSentence returns the README's sentence about the losses that its table does not show.
func lossSentence(losses []comparison, lang language) string {
	if len(losses) == 0 {
		return ""
	}
	largest, smallest := losses[0].ratio, losses[len(losses)-1].ratio
	return fmt.Sprintf(lossRange[lang], len(losses), benchfmt.Rounded(1/advantage(smallest)), benchfmt.Rounded(1/advantage(largest)))
}

// lossTable returns the table of benchmarksPage to which lossSentence links.
func lossTable(losses []comparison) string {
	t := benchfmt.NewTable(benchfmt.Left("Benchmark", "Peer", "Measure", verdictTitle[english]))
	for _, loss := range losses {
		t.Row(title(loss.benchmark), loss.ratio.Peer, loss.ratio.Metric, verdict(loss.ratio, english))
	}
	return t.Markdown()
}
