package cli

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/data/screenoption"
	"github.com/kamaitachi/kamaitachi/internal/query/backtest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// remedyFlags replaces the fields that the remedy of a notice sets by their flags.
var remedyFlags = func() *strings.Replacer {
	pairs := []string{"set known_at ", "set -known-at ", "set from ", "set -from ", "set at ", "set -at ",
		"set limit ", "set -limit ", "set price ", "set -price ", "set zero_is_loss ", "set -zero-is-loss "}
	for _, o := range screenoption.All {
		pairs = append(pairs, "set "+o.Name+" ", "set -"+o.Flag()+" ")
	}
	return strings.NewReplacer(pairs...)
}()

// printNotices prints each notice on a line.
func printNotices(w io.Writer, notices []protocol.Notice) {
	for _, n := range notices {
		fmt.Fprintf(w, "notice: %s: %s\n", n.Code, remedyFlags.Replace(n.Message))
	}
}

// addNotices adds the notices of another page of a result, unless all has their code.
func addNotices(all, page []protocol.Notice) []protocol.Notice {
	for _, n := range page {
		if !slices.ContainsFunc(all, func(have protocol.Notice) bool { return have.Code == n.Code }) {
			all = append(all, n)
		}
	}
	return all
}

// noticesOfDates summarises the notices of a back-test: for each code, that with the largest count.
func noticesOfDates(dates []int64, results []*protocol.ScreenResult) []protocol.Notice {
	notices := make([][]protocol.Notice, len(results))
	for i, r := range results {
		notices[i] = r.Notices
	}
	return backtest.NoticesOfDates(dates, notices)
}
