package check

import (
	"math"
	"strconv"

	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Finding is a suspicious value or report, or a claim of the catalog that the data contradicts.
// For a claim, the report is the first example against it.
type Finding struct {
	protocol.Head
	Subject, Name string
	Indicator     string  // It is empty if the finding concerns whole reports.
	Value         float64 // It is Missing if there is no indicator.
	Rule, Reason  string
	// Command corrects a claim, in a POSIX shell. The last words of Reason introduce it.
	Command string
	// Quarters are the reports that the year contradicts, for RuleYear.
	Quarters []protocol.Head
	// Advisory marks a finding of RuleYear in a table of quarters alone, unless Options.NonNegative
	// names its flow. Without an annual report, a strong season looks the same as an error.
	Advisory bool
}

// String returns the reason as one line, which ends with the command if there is one.
func (f *Finding) String() string {
	if f.Command == "" {
		return f.Reason
	}
	return f.Reason + ": " + f.Command
}

// number formats a value for a reason, without the rounding noise of sums.
func number(v float64) string { return strconv.FormatFloat(v, 'g', 14, 64) }

// shortNumber formats a value that only illustrates a reason. It rounds a fraction to six digits.
func shortNumber(v float64) string {
	if v == math.Trunc(v) {
		return number(v)
	}
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(v, 'g', 6, 64), 64) // Every float parses.
	return number(rounded)
}

// command returns a command of kamaitachi for a table. The caller quotes the arguments.
func command(name, table, arguments string) string {
	return "kamaitachi " + name + " -table " + shellword.Quote(table) + " " + arguments
}

// setKind returns the command that gives an indicator a kind or a flag.
func setKind(table *protocol.Table, id, kind string) string {
	return command("catalog set", table.Name, shellword.Operands(id+"="+kind))
}
