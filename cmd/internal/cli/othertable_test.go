package cli

import (
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
)

func TestAnUnknownNameLeadsToItsTable(t *testing.T) {
	s, table := newScript(t), shellword.Quote(awkward)
	s.typed("subject,report_date,close\na,2024-01-10,7\na,2024-01-11,8\n", 0, "kamaitachi import - -create -cadence day -table "+table)
	s.typed("subject,report_date,eps\na,2023-12-31,1\n", 0, "kamaitachi import - -create -cadence quarter -table filings")
	s.typed("", 0, "kamaitachi catalog define -table "+table+" 'pe = close / filings.eps'")
	for _, query := range []string{
		"screen 'pe < 25'", "screen '\"中\" = name or close > 1' -table filings", "screen -columns 'x = 2 * pe'", "screen -sort pe",
		"screen 'pe < 25' -at 2024-01-10,2024-01-11 -known-at at", "explain a 'pe < 25'", "groups 'pe < 25' -by category",
		"panel -columns pe -from 2024-01-10 -to 2024-01-11",
	} {
		line := "kamaitachi " + query
		s.typed("", 0, line+" "+s.printed(s.typed("", 1, line), `a table that has it, use (-table .*)`))
	}
	s.typed("subject,report_date,close\na,2024-01-10,7\na,2024-01-11,8\n", 0, "kamaitachi import - -create -cadence day -table px")
	s.printed(s.typed("", 1, "kamaitachi backtest 'pe < 25' -at 2024-01-10,2024-01-11 -known-at at -price px.close"), `use (-table .*)`)
	for _, condition := range []string{"nowhere > 1", "filings.close > 1", "close(eps) > 1", "close.x > 1", "eps and eps"} {
		if out := s.typed("", 1, "kamaitachi screen -table filings '"+condition+"'"); strings.Contains(out, "a table that has it") {
			t.Errorf("%s: %s", condition, out)
		}
	}
}
