package quotes

import (
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// News tells a new trade from a quote that was only saved again with a later time. It compares
// prices and volumes, since other columns such as a bid also change while nothing trades.
type News struct {
	prices, volumes []int // These are positions in the values of a quote.

	// AnyVolume makes the price alone decide.
	AnyVolume bool
}

// NewsOf finds the price and the volume among the columns of Options.Parse, by their names. If no
// name says which is the price, all columns but the volume count as prices.
func NewsOf(columns []Column) (n News) {
	var others []int
	for i := 1; i < len(columns); i++ {
		switch c := columns[i]; {
		case isVolume(c.Indicator) || isVolume(c.Name):
			n.volumes = append(n.volumes, i)
		case isPrice(c.Indicator) || isPrice(c.Name):
			n.prices = append(n.prices, i)
		default:
			others = append(others, i)
		}
	}
	if len(n.prices) == 0 {
		n.prices = others
	}
	return n
}

func isPrice(name string) bool {
	filler := colkind.Words("price-filler")
	return colkind.Names("close").Has(name) || colkind.Words("close").Only(name, filler) ||
		colkind.Names("last").Has(name) || colkind.Words("last").Only(name, filler)
}

func isVolume(name string) bool {
	measure := slices.DeleteFunc(colkind.Split(name), colkind.Words("measure-filler").Has)
	return colkind.Names("volume").Has(name) || colkind.Names("volume").Has(strings.Join(measure, ""))
}

// Repeats reports whether a quote has the price of the previous report, and shows no further trade:
// its volume is that report's, or has been reset to 0. A bar often has a larger volume than its
// day's last quote, so the volume of that quote, last, counts too. last may be nil.
func (n News) Repeats(quote, previous, last []float64) bool {
	samePrice := false
	for _, i := range n.prices {
		if previous == nil || differ(quote[i], previous[i]) {
			return false
		}
		samePrice = samePrice || quote[i] == previous[i] && !protocol.IsMissing(quote[i])
	}
	return samePrice && (n.AnyVolume || !slices.ContainsFunc(n.volumes, func(i int) bool {
		return quote[i] != 0 && differ(quote[i], previous[i]) && (last == nil || quote[i] != last[i])
	}))
}

// IsUntraded reports whether the volume of a quote shows that nothing has traded, whatever its
// price is. A volume of 0 shows that only if the subject's last bar has a positive volume, which
// the bar of an index lacks. bar may be nil.
func (n News) IsUntraded(quote, bar []float64) bool {
	isReset := func(i int) bool { return quote[i] == 0 && bar[i] > 0 }
	hasTrades := func(i int) bool { return quote[i] > 0 }
	return bar != nil && slices.ContainsFunc(n.volumes, isReset) && !slices.ContainsFunc(n.volumes, hasTrades)
}

// differ reports whether two values are both present, and are not equal.
func differ(a, b float64) bool { return a != b && !protocol.IsMissing(a) && !protocol.IsMissing(b) }
