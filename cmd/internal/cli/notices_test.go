package cli

import (
	"strings"
	"testing"
)

func TestOptionsAndNoticesOfCommands(t *testing.T) {
	env := []string{addrVariable + "=" + openMarket(t).Addr().String()}
	outputOf(t, env, "import", "-table", "t", "-create", tempFile(t, "t.csv", "subject,report_date,declare_date,report_type,topics,x\n"+
		"a,2020-12-31,2021-02-01,group,all,1\nb,2020-12-31,2021-02-07,group,all,2\nc,2020-06-30,2020-08-01,own\u202e,all,3\n"))
	const mixed = `the reports of 1 subject have a different type, such as "own\u202e", from those of the other 2; set -report-types to "group"` + "\n"
	for args, want := range map[string]struct{ out, err string }{
		"screen -sort x -limit 1":                                            {"c,c", "notice: mixed_types: " + mixed},
		"query snapshot -topic all -ids x -limit 1":                          {"c,c,2020-06-30", "notice: mixed_types: " + mixed},
		"query snapshot -topic all -ids x -report-types group":               {"b,b,2020-12-31", ""},
		"groups -by category -columns n=sum(x)":                              {"stock,6", "notice: mixed_types: " + mixed},
		"screen -sort x -report-types group":                                 {"b,b\na,a\n", ""},
		"screen -columns n=count() -among x<3":                               {"a,a,2\nb,b,2\n", "notice: mixed_types: " + mixed},
		"screen -at 2021-02-07 -known-at at-1d -fresh 6m":                    {"a,a\n", ""},
		"screen -at 2021-01-31 -known-at latest -fresh 6m":                   {"a,a\nb,b\n", ""},
		"groups -by category -at 2021-02-01 -known-at at -columns n=count()": {"stock,2", ""},
		"screen -at 2021-01-31":                                              {"c,c\n", ""},
		"screen -sort x -limit 1 -at 2021-01-31..2021-02-14 -every week -known-at at": {"2021-01-31,c,c\n2021-02-07,c,c\n2021-02-14,c,c\n",
			"notice: mixed_types: at 2 of 3 dates, such as 2021-02-07: " + mixed},
	} {
		status, out, err := run(t, env, append(strings.Fields(args), "-table", "t", "-o", "csv")...)
		if _, rows, _ := strings.Cut(strings.ReplaceAll(out, "\r", ""), "\n"); status != 0 || !strings.HasPrefix(rows, want.out) || err != want.err {
			t.Errorf("%s: status %d\n%s%swant\n%s%s", args, status, out, err, want.out, want.err)
		}
	}
	for args, want := range map[string]string{
		"explain c -among x<3":  "c is left out by -among",
		"explain c -fresh 1d":   "c is left out because its current report is too old",
		"screen -among y<3":     `among: column 1: found "y"`,
		"screen -known-at at":   "requires a date in -at",
		"screen -every day":     "every requires a range",
		"screen -every quarter": "expected day, week or month",
	} {
		if _, _, err := run(t, env, append(strings.Fields(args), "-table", "t")...); !strings.Contains(err, want) {
			t.Errorf("%s: %s\nwant %s", args, err, want)
		}
	}
}
