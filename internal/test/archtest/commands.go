package archtest

import (
	"go/ast"
	"go/types"
	"regexp"
	"slices"
)

// quotedElsewhere are the values in printed commands that need no call of shellword there, each
// with its file.
var quotedElsewhere = []Exception{
	{"bench/cmd/compare/flags.go: compare.DefaultQuick", "a duration"},
	{"bench/compare/merge.go: r.Scale", "a number"},
	{"cmd/internal/cli/cluster.go: c.Wait", "a duration"},
	{"cmd/internal/cli/clusterinit/steps.go: c.path(host)", "path quotes it"},
	{`cmd/internal/cli/clusterinit/steps.go: c.path(host, "feeds.ini")`, "path quotes it"},
	{`cmd/internal/cli/clusterinit/steps.go: c.path(host, "node.ini")`, "path quotes it"},
	{"cmd/internal/cli/feedconfirm.go: hex.EncodeToString(sum[:16])", "hexadecimal digits"},
	{"cmd/internal/cli/restore.go: r.cluster", "it repeats an argument"},
	{"ingest/job/migration.go: m.o.Destination", "flags that the import command has quoted"},
	{"ingest/job/migration_days.go: m.o.Destination", "flags that the import command has quoted"},
	{"ingest/job/splits.go: change.Arguments", "the library has quoted them"},
	{"ingest/library/settings.go: arguments(t)", "arguments quotes them"},
	{"ingest/check/finding.go: arguments", "the callers quote them"},
	{"ingest/detect/vendor.go: g.argument()", "argument quotes it"},
	{"ingest/detect/write.go: g.argument()", "argument quotes it"},
	{"ingest/formats/files/kinds.go: kind", "a constant"},
	{"ingest/formats/files/text.go: name", "it repeats an argument"},
	{"ingest/dataset/stacked.go: NamesIndicatorsSubjects", "a constant"},
	{"ingest/dataset/stacked.go: NamesSubjectsIndicators", "a constant"},
	{"ingest/dataset/stacked.go: order", "it repeats an argument"},
}

// hole stands for a value in the text of a message.
const hole = "\x00"

var (
	// inCommand matches a text that ends inside a command. Punctuation ends a command.
	inCommand = regexp.MustCompile("(?:^|[\\s`(])(?:kamaitachi [a-z" + hole + "-]+|chmod|chown|curl|journalctl|mkdir|mv|nginx -p|openssl|psql|rm|" +
		"scp|sqlite3|ssh|sudo|systemctl)(?: (?:[^;,:.)`\\n]|[,:.]\\S)*)?[ =]['\"]?$")
	// afterFlag matches a text that ends where the value of a flag begins. A flag at the start of a
	// message is left out, because such a message repeats a wrong argument and suggests nothing.
	afterFlag = regexp.MustCompile("\\S\\s+[`(]?--?[a-z][a-z-]*[ =]['\"]?$")
)

// commands returns the values that messages put into a command without quoting them for the shell.
// It follows a text within one declaration only.
func commands(s *Source, excuse func(name string) bool) (faults []Fault) {
	if s.Judges() || matches("internal/test/...", s.Dir()) {
		return nil
	}
	for _, m := range messages(s) {
		text, line := "", 0
		for _, p := range m {
			if text += p.text; p.pos.IsValid() {
				line = s.line(p.pos)
			}
			if p.value == nil {
				continue
			}
			value := types.ExprString(p.value)
			if (inCommand.MatchString(text) || afterFlag.MatchString(text)) && !isQuoted(p.value) && !excuse(s.Path+": "+value) {
				f := Fault{s.Path, line, value + " is an argument of a printed command: print it with %s and shellword.Quote, " +
					"or list it with the reason in archtest/commands.go"}
				if !slices.Contains(faults, f) {
					faults = append(faults, f)
				}
			}
			text += hole
		}
	}
	return faults
}

func isQuoted(e ast.Expr) bool {
	call, ok := e.(*ast.CallExpr)
	return ok && (isCall(call, "shellword", "Quote") || isCall(call, "shellword", "Join") || isCall(call, "shellword", "Operands"))
}
