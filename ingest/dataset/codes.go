package dataset

import (
	"slices"
)

// maxPad is the largest width of -pad.
const maxPad = 32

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
