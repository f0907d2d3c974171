package dataset

import "strings"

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

// Statistic is what a row that summarizes other rows has.
type Statistic uint8

// These are the statistics that the label of a row can name.
const (
	NoStatistic Statistic = iota
	Sum
	Mean
	Count
	OtherStatistic
)

// StatisticOf returns the statistic that a subject key names.
func StatisticOf(key string) Statistic {
	switch strings.TrimSuffix(strings.TrimSuffix(folded(key), ":"), "：") {
	case "total", "totals", "grandtotal", "subtotal", "sum", "合计", "总计", "小计", "合計", "總計", "小計":
		return Sum
	case "average", "mean", "平均", "平均值", "均值":
		return Mean
	case "count", "计数":
		return Count
	case "median", "min", "minimum", "max", "maximum", "中位数", "中位值", "最小值", "最大值":
		return OtherStatistic
	}
	return NoStatistic
}

// IsTotal reports whether a subject key is the label of a totals row.
func IsTotal(key string) bool { return StatisticOf(key) == Sum }
