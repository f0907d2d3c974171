package library

import (
	"context"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// failing is a node with seven stocks that all satisfy every condition. It rejects the queries that
// contain a text.
type failing struct {
	text string
	err  error
}

func (f failing) Screen(_ context.Context, q *protocol.Screen, result *protocol.ScreenResult) error {
	if strings.Contains(q.Table+" "+q.Where, f.text) {
		return f.err
	}
	result.Total, result.Universe = 7, 7
	result.Columns = make([]protocol.ScreenValues, len(q.Columns))
	for _, key := range strings.Split("ABCDEFG", "")[:max(q.Limit, 1)] {
		result.Rows = append(result.Rows, protocol.ScreenRow{Subject: key})
		for i := range result.Columns {
			result.Columns[i].Numbers = append(result.Columns[i].Numbers, 1)
		}
	}
	return nil
}

func TestAFailedCheckIsReportedAndTheOthersRun(t *testing.T) {
	catalog := catalogOf(t, "px day: close", "f: revenue/flow profit/flow eps/flow")
	for name, c := range map[string]struct {
		node        failing
		want        []string
		afterImport bool // The failure is worth a warning after each import.
	}{
		"a limit":     {failing{"< 0.5", protocol.ErrTooLarge}, []string{"check pe did not run", "check margin: ", "E on 1970-01-02", "and 2 more"}, true},
		"a table":     {failing{"px ", protocol.ErrForbidden}, []string{"did not read table px", "check margin: "}, false},
		"every query": {failing{"", protocol.ErrUnavailable}, []string{"checks did not run"}, true},
	} {
		t.Run(name, func(t *testing.T) {
			outcome := Check(t.Context(), c.node, catalog, Options{}, Scope{Table: "f"})
			expect(t, strings.Join(outcome.Warnings(), "\n"), c.want...)
			if got := failureWarning("f", outcome.Failures); (got != nil) != c.afterImport {
				t.Errorf("after an import: %q", got)
			}
		})
	}
}

func TestATableWithoutRolesCostsNoQuery(t *testing.T) {
	outcome := Check(t.Context(), failing{"", protocol.ErrTooLarge}, catalogOf(t, "px day: close", "weather day: rain"), Options{}, Scope{Table: "weather"})
	if len(outcome.Ran) > 0 || outcome.Warnings() != nil {
		t.Errorf("got %+v", outcome)
	}
}
