package check

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Source serves the queries of the ClaimRules.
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

// inquiry is one application of the ClaimRules to a table.
type inquiry struct {
	Scope
	source  Source
	catalog []*protocol.Table
	table   *protocol.Table
	sample  *sample // nil = all subjects of the scope are read
}

// Claims applies the ClaimRules to all reports of a scope. If a rule cannot read its data, Claims
// returns the error together with the findings of the other rules.
func Claims(ctx context.Context, source Source, table *protocol.Table, scope Scope) ([]Finding, error) {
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

// unreadable reports whether an error is permanent: the user may not read, or the node does not
// support the query.
func unreadable(err error) bool {
	return errors.Is(err, protocol.ErrForbidden) || errors.Is(err, protocol.ErrUnsupported)
}

func (i *inquiry) applies(rule string) bool { return selects(i.Rules, rule) }

// indicators returns the indicators of the scope that a rule can judge, and their ids.
func (i *inquiry) indicators(judged func(*protocol.Indicator) bool) (found []*protocol.Indicator, ids []string) {
	for at := range i.table.Indicators {
		in := &i.table.Indicators[at]
		inScope := len(i.IDs) == 0 || slices.ContainsFunc(i.IDs, func(name string) bool { return isCalled(in, name) })
		if inScope && !in.Retired && judged(in) {
			found, ids = append(found, in), append(ids, in.ID)
		}
	}
	return found, ids
}

// tally counts the evidence about one claim.
type tally struct {
	judged, against int
	example         Finding // It has the report and the value of the first case against the claim.
	detail          string  // the values of the example
}

// contradict counts a case against the claim, and reports whether it became the example.
func (t *tally) contradict(h *history, row int, value float64) bool {
	if t.against++; t.against == 1 {
		t.example = Finding{Head: h.head(row), Subject: h.subject.Key, Name: h.subject.Name, Value: value}
	}
	return t.against == 1
}

// finding returns the finding about the claim, at its example.
func (t *tally) finding(rule, indicator, command, reason string) Finding {
	f := t.example
	f.Rule, f.Indicator, f.Command, f.Reason = rule, indicator, command, reason
	return f
}

func (t *tally) mostlyAgainst() bool { return 2*t.against > t.judged }

// share describes how many of the judged cases are against a claim.
func (i *inquiry) share(t *tally, cases string) string {
	if i.sample != nil {
		cases = "sampled " + cases
	}
	return fmt.Sprintf("%d of %d %s", t.against, t.judged, cases)
}
