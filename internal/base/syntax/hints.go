package syntax

import (
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
)

// Spellings translates the functions of the 101 formulaic alphas, of Qlib and of pandas. A key is
// in lower case, without underscores and without the prefix ts. Alternatives are joined by " or ".
var Spellings = map[string]string{
	"delay":         "ago(x, 5d)",
	"ref":           "ago(x, 5d) or ahead(x, 5d)",
	"shift":         "ago(x, 5d) or ahead(x, 5d)",
	"lag":           "ago(x, 5d)",
	"lead":          "ahead(x, 5d)",
	"delta":         "change(x, 5d)",
	"diff":          "change(x, 5d)",
	"pctchange":     "x / ago(x, 1d) - 1",
	"rank":          "midpct(x, 20d)",
	"csrank":        "midpct(x)",
	"cszscore":      "zscore(x)",
	"zscore":        "(x - mean(x, 20d)) / stdev(x, 20d)",
	"sum":           "sum(x, 20d)",
	"mean":          "mean(x, 20d)",
	"ma":            "mean(x, 20d)",
	"sma":           "mean(x, 20d)",
	"adv":           "mean(close * volume, 20d)",
	"product":       "product(x, 20d)",
	"prod":          "product(x, 20d)",
	"min":           "min(x, 20d)",
	"max":           "max(x, 20d)",
	"argmin":        "20 - argmin(x, 20d, ties = first)",
	"idxmin":        "20 - argmin(x, 20d, ties = first)",
	"argmax":        "20 - argmax(x, 20d, ties = first)",
	"idxmax":        "20 - argmax(x, 20d, ties = first)",
	"std":           "stdev(x, 20d)",
	"stddev":        "stdev(x, 20d)",
	"var":           "stdev(x, 20d) ^ 2",
	"med":           "median(x, 20d)",
	"median":        "median(x, 20d)",
	"mad":           "avedev(x, 20d)",
	"quantile":      "quantile(x, 80%, 20d)",
	"count":         "count(x is not missing, 20d)",
	"corr":          "corr(x, y, 20d)",
	"correlation":   "corr(x, y, 20d)",
	"cov":           "cov(x, y, 20d)",
	"covariance":    "cov(x, y, 20d)",
	"wma":           "wma(x, 20d)",
	"decaylinear":   "wma(x, 20d)",
	"ema":           "ema(x, 20d)",
	"slope":         "slope(x, 20d)",
	"rsquare":       "rsquare(x, 20d)",
	"resi":          "x - trend(x, 20d)",
	"scale":         "x / sum(abs(x))",
	"indneutralize": `demean(x, by = tag("industry"))`,
	"pow":           "x ^ 2",
	"power":         "x ^ 2",
	"signedpower":   "sign(x) * abs(x) ^ 2",
	"greater":       "max(x, y)",
	"less":          "min(x, y)",
}

// LibrarySets maps functions of technical analysis to the sets of `catalog library` that define
// them as formulas. Keys have the form of the keys of Spellings.
var LibrarySets = map[string]string{
	"rsi": "rsi", "macd": "macd", "macdsignal": "macd", "atr": "atr", "natr": "atr", "trange": "atr", "truerange": "atr",
	"adx": "adx", "dmi": "adx", "plusdi": "adx", "minusdi": "adx", "kdj": "kdj", "stoch": "kdj", "stochastic": "kdj",
	"bollinger": "bollinger", "bollingerbands": "bollinger", "boll": "bollinger", "bbands": "bollinger",
	"volatility": "volatility", "ytd": "returns", "totalreturn": "returns",
}

// functionHint returns the end of the error about an unknown function.
func functionHint(name string) string {
	lower := strings.ToLower(name)
	key := strings.TrimPrefix(strings.ReplaceAll(lower, "_", ""), "ts")
	if set := LibrarySets[key]; set != "" {
		return "; use a formula of the library, which `kamaitachi catalog library " + shellword.Quote(set) + "` prints for your tables"
	}
	spelling := Spellings[key]
	nearest := suggest.Hint(name, slices.Values(callNames))
	switch {
	case spelling == "":
		return nearest
	case functions[lower] != nil: // Rank may be rank in the wrong case, or Qlib's rank over time
		return "; over a window, write " + spelling + nearest
	}
	return "; write " + spelling
}

// operatorHint returns the end of a syntax error at a byte offset, if an operator of another
// language stands there.
func operatorHint(text string, pos int) string {
	switch rest := text[min(pos, len(text)):]; {
	case strings.HasPrefix(rest, "*") && strings.HasSuffix(text[:pos], "*"):
		return "; in place of **, write x ^ 2"
	case strings.HasPrefix(rest, "?"):
		return "; in place of ? and :, write if(x > 0, x, y)"
	}
	return ""
}
