package compare

import (
	"context"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

const tenPanels = "ten panels of 10"

// lastWindow splits an expression around the days of its last window.
var lastWindow = regexp.MustCompile(`^(.*, )(\d+)(d\).*)$`)

// wideFactors returns three variants of windowFactors and four of rankFactors.
func wideFactors() []protocol.ScreenColumn {
	return slices.Concat(variants(windowFactors, 3), variants(rankFactors, 4))
}

// variants repeats factors n times. Each time, their last windows are three days longer.
func variants(factors []string, n int) (columns []protocol.ScreenColumn) {
	for i := range n {
		for _, factor := range factors {
			name, text, _ := strings.Cut(factor, " = ")
			parts := lastWindow.FindStringSubmatch(text)
			days, _ := strconv.Atoi(parts[2]) // the pattern admits only digits
			columns = append(columns, protocol.ScreenColumn{As: fmt.Sprint(name, "_", i), Of: fmt.Sprint(parts[1], days+3*i, parts[3])})
		}
	}
	return columns
}

// widePanels reads wideFactors of the real prices from a new node, in panels of some width.
type widePanels struct {
	name  string
	width int
}

func (w widePanels) label() string { return w.name }

func (w widePanels) open(ctx context.Context, t *trial) (meter, error) {
	dir, err := t.importPrices(ctx)
	return t.onNewNode(dir, func(ctx context.Context, n *node) (*sample, error) {
		return once(ctx, n.PID(), func(ctx context.Context) error {
			var all []string
			for columns := range slices.Chunk(wideFactors(), w.width) {
				cells, err := n.summarizePanel(ctx, columns)
				if err != nil {
					return err
				}
				all = append(all, cells...)
			}
			return t.agree(0, all)
		})
	}), err
}

// summarizePanel returns two cells for each column: the number of its values, and the sum of their
// magnitudes.
func (n *node) summarizePanel(ctx context.Context, columns []protocol.ScreenColumn) (cells []string, _ error) {
	counts, sums := make([]int, len(columns)), make([]float64, len(columns))
	for batch, err := range n.sdk.Panel(ctx, &protocol.Panel{Screen: protocol.Screen{Table: dailyTable, Fresh: "0d", Columns: columns}}) {
		if err != nil {
			return nil, err
		}
		for i := range batch.Columns {
			for _, v := range batch.Columns[i].Numbers {
				if !math.IsNaN(v) {
					counts[i]++
					sums[i] += math.Abs(v)
				}
			}
		}
	}
	for i, count := range counts {
		if count == 0 {
			return nil, fmt.Errorf("%w: the factor %s has no values", errMismatch, columns[i].As)
		}
		cells = append(cells, strconv.Itoa(count), valueText(sums[i]))
	}
	return cells, nil
}
