// Package claims tests what the catalog says about a table against its stored reports
// (docs/guides/check.md#claims-of-the-catalog). A rule reads the histories of subjects, counts the
// evidence, and gives one finding for an indicator, with the command that corrects it.
//
// Check reads a whole scope. AfterWrite and AfterChange apply the same rules to a bounded sample.
package claims

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// The names of the rules.
const (
	RuleKind     = "kind"     // a flow is year to date, or the reverse
	RuleAdjusted = "adjusted" // a price contradicts its flag per_share at splits
	RuleFactor   = "factor"   // the split ratios are cumulative factors
	RuleEmpty    = "empty"    // a daily table has rows without any value
	RuleSameDay  = "same-day" // a daily table has several reports on one day
)

// Rules lists all rules.
var Rules = []string{RuleKind, RuleAdjusted, RuleFactor, RuleEmpty, RuleSameDay}

// Source answers the queries of the rules.
type Source interface {
	Tables(context.Context) ([]*protocol.Table, error)
	Subjects(context.Context, *protocol.ListSubjects, *protocol.SubjectList) error
	Period(context.Context, *protocol.Period, *protocol.Result) error
	// Feeding reports whether a feed writes a table, and whether such a feed has dated-by, which
	// ends a history with an empty report.
	Feeding(ctx context.Context, table string) (fed, undated bool, err error)
}

// Scope selects rules and a part of a table. The zero value selects everything.
type Scope struct {
	Rules       []string
	IDs         []string // indicators for RuleKind and RuleAdjusted, by id or code
	Subjects    []string
	Topic       string
	ReportTypes []string
	Range       protocol.Range
}

// Example is a report that shows a finding.
type Example struct {
	protocol.Head
	Subject, Name string
	Value         float64 // Missing if the finding concerns whole reports
}

// Finding is a claim that the data contradicts.
type Finding struct {
	Example
	Rule      string
	Indicator string // "" if the finding concerns whole reports
	Reason    string // ends with the words that introduce Command
	Command   string // for a POSIX shell
}

// String returns the finding as one line that ends with its command.
func (f *Finding) String() string { return f.Reason + ": " + f.Command }

// inquiry is one application of the rules to a table.
type inquiry struct {
	Scope
	source  Source
	catalog []*protocol.Table
	table   *protocol.Table
	sample  *sample // nil = all subjects of the scope are read
}

// Check applies the rules to all reports of a scope. If a rule cannot read its data, Check returns
// the error together with the findings of the other rules.
func Check(ctx context.Context, source Source, table *protocol.Table, scope Scope) ([]Finding, error) {
	catalog, err := source.Tables(ctx)
	if err != nil {
		return nil, err
	}
	return (&inquiry{Scope: scope, source: source, catalog: catalog, table: table}).run(ctx)
}

func (i *inquiry) run(ctx context.Context) (all []Finding, failed error) {
	for _, rule := range []func(context.Context) ([]Finding, error){i.kinds, i.splits, i.days} {
		found, err := rule(ctx)
		if all = append(all, found...); err != nil && (failed == nil || unreadable(failed)) {
			failed = fmt.Errorf("table %s was not fully checked against the catalog: %w", i.table.Name, err)
		}
	}
	return all, failed
}

// unreadable reports whether an error is permanent: the user may not read, or the node is too old.
func unreadable(err error) bool {
	return errors.Is(err, protocol.ErrForbidden) || errors.Is(err, protocol.ErrUnsupported)
}

func (i *inquiry) applies(rule string) bool {
	return len(i.Rules) == 0 || slices.Contains(i.Rules, rule)
}

// indicators returns the indicators of the scope that a rule can judge, and their ids.
func (i *inquiry) indicators(judged func(*protocol.Indicator) bool) (found []*protocol.Indicator, ids []string) {
	for at := range i.table.Indicators {
		in := &i.table.Indicators[at]
		if !in.Retired && judged(in) && (len(i.IDs) == 0 || slices.Contains(i.IDs, in.ID) || slices.Contains(i.IDs, in.Code)) {
			found, ids = append(found, in), append(ids, in.ID)
		}
	}
	return found, ids
}

// tally counts the evidence about one claim.
type tally struct {
	judged, against int
	example         Example // the first case against the claim
	detail          string  // the values of the example
}

// contradict counts a case against the claim, and reports whether it became the example.
func (t *tally) contradict(h *history, row int, value float64) bool {
	if t.against++; t.against == 1 {
		t.example = Example{Head: h.head(row), Subject: h.subject.Key, Name: h.subject.Name, Value: value}
	}
	return t.against == 1
}

func (t *tally) mostlyAgainst() bool { return 2*t.against > t.judged }

// share describes how many of the judged cases are against a claim.
func (i *inquiry) share(t *tally, cases string) string {
	if i.sample != nil {
		cases = "sampled " + cases
	}
	return fmt.Sprintf("%d of %d %s", t.against, t.judged, cases)
}

func command(name string, table *protocol.Table, arguments string) string {
	return "kamaitachi " + name + " -table " + shellword.Quote(table.Name) + " " + arguments
}

// setKind returns the command that gives an indicator a kind or a flag.
func setKind(table *protocol.Table, id, kind string) string {
	return command("catalog set", table, shellword.Operands(id+"="+kind))
}
