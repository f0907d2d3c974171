package dataset

import (
	"slices"
	"strings"
)

// maxPad is the largest width of -pad.
const maxPad = 32

// CodeBounds returns the bounds of the numeric code in a subject key such as 931, sz:931 or 931.SZ.
// They are equal if there is none.
func CodeBounds(key string) (from, to int) {
	from = strings.LastIndexByte(key, ':') + 1
	for to = from; to < len(key) && key[to] >= '0' && key[to] <= '9'; to++ {
	}
	if to < len(key) && key[to] != '.' {
		return from, from
	}
	return from, to
}

// PadCode returns a key whose numeric code has at least width digits.
func PadCode(key string, width int) string {
	from, to := CodeBounds(key)
	if from == to || to-from >= width {
		return key
	}
	return key[:from] + strings.Repeat("0", width-(to-from)) + key[from:]
}

// unwrappedCode returns the code in ="000931", which survives the conversion of a CSV to another
// format. Other text is unchanged.
func unwrappedCode(text string) string {
	if code, ok := textFormula([]byte(text)); ok && allDigits(borrow(code)) {
		return string(code)
	}
	return text
}

// IsTotal reports whether a subject key is the label of a totals row.
func IsTotal(key string) bool {
	return slices.Contains([]string{"total", "totals", "grandtotal", "sum", "合计", "总计"}, folded(key))
}
