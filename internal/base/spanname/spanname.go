// Package spanname knows what the names of report types and of periods state. A name never gives a
// value its span, which only the series of a table does. It serves to propose a series, and to keep
// the reports outside a series from being compared.
package spanname

import (
	"slices"
	"strings"
)

var separators = strings.NewReplacer("-", "", "_", "", " ", "")

// Months returns how many months a report type spans by its name, or 0 if the name leaves that
// open. For example, Q2, interim and 6-K can each be a quarter or a half year.
func Months(reportType string) int {
	name := strings.TrimSuffix(separators.Replace(strings.ToLower(reportType)), "/a")
	switch strings.TrimSuffix(name, "report") {
	case "10q", "10qsb", "q", "q1", "quarter", "quarterly", "3m", "一季报":
		return 3
	case "h", "h1", "h2", "1h", "2h", "hy", "half", "halfyear", "halfyearly", "firsthalf", "secondhalf", "semiannual", "semester",
		"sixmonths", "6m", "中报", "半年报":
		return 6
	case "ninemonths", "9m":
		return 9
	case "10k", "10k405", "10ksb", "20f", "40f", "fy", "annual", "year", "yearly", "fullyear", "lasttwelvemonths", "12m", "年报":
		return 12
	}
	return 0
}

// Among is Months for one of several report types that alternate. Q2, Q3 and Q4 are single quarters
// if both Q1 and Q2 occur.
func Among(reportType string, all []string) int {
	has := func(name string) bool {
		return slices.ContainsFunc(all, func(other string) bool { return strings.EqualFold(other, name) })
	}
	switch strings.TrimSuffix(strings.ToUpper(reportType), "/A") {
	case "Q2", "Q3", "Q4":
		if has("Q1") && has("Q2") {
			return 3
		}
	}
	return Months(reportType)
}

// Quarter returns the fiscal quarter that a period label names, or 0 if it names none. It
// also accepts the numeric period codes 596001 to 596004.
func Quarter(label string) int {
	if len(label) == len("Q1") {
		label = strings.ToUpper(label)
	}
	switch label {
	case "Q1", "596004":
		return 1
	case "Q2", "H1", "596003":
		return 2
	case "Q3", "596002":
		return 3
	case "Q4", "H2", "FY", "596001":
		return 4
	}
	return 0
}
