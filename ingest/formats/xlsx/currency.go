package xlsx

import (
	"regexp"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
)

var (
	// localCurrency matches a currency with an optional locale: [$£-809] or [$USD].
	localCurrency = regexp.MustCompile(`\[\$([^]-]{1,8})[]-]`)
	// notText matches padding, colours, conditions, quotation marks and the symbols of a number.
	notText = regexp.MustCompile(`[_*].|\[[^]]*]|[#0?][#0?.,]*|["\\()+-]`)
)

// currencyOf returns the currency that a format code displays with positive numbers, or "".
func currencyOf(code string) string {
	code, _, _ = strings.Cut(code, ";")
	if match := localCurrency.FindStringSubmatch(code); match != nil {
		return strings.TrimSpace(match[1])
	}
	return cells.CurrencyIn(notText.ReplaceAllString(code, ""))
}
