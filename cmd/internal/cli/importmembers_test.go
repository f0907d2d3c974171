package cli

import (
	"regexp"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server"
)

func (i importTarget) members(text string, status int, want string, args ...string) string {
	i.t.Helper()
	return i.output(text, status, want, append([]string{"import", "-members", "-"}, args...)...)
}

func wantMembers(t *testing.T, n *server.Node, topic, day, want string) {
	t.Helper()
	at, _ := times.Date(day)
	var list protocol.SubjectList
	err := n.Subjects(t.Context(), &protocol.ListSubjects{Topic: topic, At: protocol.At(at)}, &list)
	var keys []string
	for _, s := range list.Subjects {
		keys = append(keys, s.Key)
	}
	if got := strings.Join(keys, " "); err != nil || got != want {
		t.Errorf("%s on %s: %q, %v; want %q", topic, day, got, err, want)
	}
}

func TestMembersOfMonthlyLists(t *testing.T) {
	target, n := nodeTarget(t, server.Options{})
	list := func(keys, day string, status int, want string, args ...string) {
		t.Helper()
		target.members("Symbol\n"+strings.ReplaceAll(keys, " ", "\n"), status, want,
			append(args, "-subject", "Symbol", "-topic", "=large", "-member-from", day)...)
	}
	target.members("subject,topic\nA,tech\n", 0, "1 subjects are new")
	target.members("subject,topic\nB,Tech\n", 0, `several spellings, such as "Tech" and "tech"`, "-dry-run")
	list("A B C", "=2024-05", 0, "(3 new, 0 changed, 0 unchanged)")
	list("B C D", "=2024-06", 0, `1 members that the file lacks stay, such as A in "large"`)
	wantMembers(t, n, "large", "2024-06-01", "A B C D")
	list("B C D", "=2024-06", 0, "1 members that the file lacks leave", "-mirror")
	list("B", "=2024-07", 1, "lacks 2 of the 3 members", "-mirror")
	list("B", "=2024-07", 0, "needs -yes", "-mirror", "-dry-run")
	list("B C D", "", 0, "(0 new, 0 changed, 3 unchanged)", "-mirror")
	target.members("subject,topic,to\nC,large,2024-08-01\n", 0, "1 memberships end")
	for day, want := range map[string]string{"2024-04-30": "", "2024-05-31": "A B C", "2024-07-31": "B C D", "2024-08-01": "B D"} {
		wantMembers(t, n, "large", day, want)
		wantMembers(t, n, "tech", day, "A")
	}
	list("B", "=2024-05-15", 0, "add -replace")
	list("B", "=2024-05-15", 0, "1 changed", "-replace")
	wantMembers(t, n, "large", "2024-05-14", "A C")
}

func TestMembersInEveryLayoutAreTheSame(t *testing.T) {
	const canonical = "subject,topic,from,to\nus:A,x,2024-01-13,2024-03-04\nus:B,x,2024-02-01,\n"
	const first = `{"subject":"us:A","topic":"x","from":"2024-01-13","to":"2024-03-04"}`
	const second = `{"subject":"us:B","topic":["x"],"from":"2024-02-01","to":null}`
	onlineAndOffline(t, func(t *testing.T, target importTarget) {
		target.members(canonical, 0, "checked 2 rows", "-dry-run")
		out := target.members(canonical, 0, "(2 new")
		for text, args := range map[string][]string{
			first + "\n" + second + "\n":     nil,
			"[" + first + "," + second + "]": nil,
			"Index list\n\nSubject;Topics;From;TO\nus:A;x;13.01.2024;04.03.2024\nus:B;x;01.02.2024;31.12.9999\n": nil,
			strings.ReplaceAll(canonical, "us:", ""): {"-map", tempFile(t, "m.ini", "[subject]\nprefix = us:\n")},
			canonical + "us:C,x,soon,\n":             {"-max-errors", "1"},
			"Code,Name,Index,In,Out\nus:A,a,x,1/13/24,3/4/24\nus:B,b,x,2/1/24,NULL\n": {"-subject", "code", "-topic", "Index", "-ignore", "*",
				"-member-from", "in", "-member-to", "column 5", "-date-layout", "M/D/YY"},
		} {
			if out := target.members(text, 0, "(0 new, 0 changed, 2 unchanged)", append(args, "-replace")...); strings.Contains(out, "warning") {
				t.Error(out)
			}
		}
		target.output("", 0, "removed 0 reports and 2 subjects", "import", "-yes", "-undo", regexp.MustCompile(`[0-9a-f]{32}`).FindString(out))
	})
}

func TestMembersRejectBadInput(t *testing.T) {
	target, _ := nodeTarget(t, server.Options{})
	const good = "subject,topic,from,to\nA,x,,\n"
	for text, want := range map[string]string{
		good + "B,x,2024-01-02,2024-01-02\n": "-:3: from 2024-01-02, to 2024-01-02: to is the first day out",
		good + "B,x,03/04/2024,\n":           "-date-layout",
		good + "B,x,,0\n":                    "-missing 0",
		good + "B,,,\n":                      "neither a topic nor a tag",
		good + ",x,,\n":                      "column subject",
		"subject,topic,until\nA,x,2024\n":    `unknown column "until"`,
		"subject\nA\n":                       "-topic =NAME",
		"ticker,topic\nA,x\n":                "-subject",
	} {
		target.members(text, 1, want)
	}
	for _, flag := range []string{"-partial", "-create", "-detect", "-cadence=day"} {
		target.members(good, 2, "-members", flag)
	}
	for _, flag := range []string{"-date=from", "-value=x", "-map=tushare"} {
		target.members(good, 1, "does not apply to -members", flag)
	}
	target.members(good, 1, `no column "2024-01-02"`, "-member-to", "2024-01-02")
	target.output(good, 2, "need -members", "import", "-", "-member-to", "to")
	target.members(good, 0, "1 subjects are new")
}

func TestMembersRejectATagBesideAStoredOne(t *testing.T) {
	target, _ := nodeTarget(t, server.Options{})
	const header, beside = "subject,topic,tag.currency,from,to\n", "1 stored tags would stay beside a new one"
	target.members(header+"A,x,fx:BGN,,\nB,x,fx:HRK,,2023-01-01\n", 0, "(4 new")
	for rows, want := range map[string]bool{
		"A,,fx:EUR,2026-01-01,\n":                        true,
		"A,,fx:EUR,2026-01-01,\nA,,fx:BGN,,2026-01-01\n": false,
		"B,,fx:EUR,2023-01-01,\n":                        false,
		"A,y,,,\n":                                       false,
	} {
		if want {
			target.members(header+rows, 1, beside)
			target.members(header+rows, 0, "(1 new", "-dry-run", "-yes")
			rows += "A,,fx:BGN,,\n"
		}
		target.members(header+rows, 0, "checked", "-dry-run")
	}
}

func TestMembersWithTheTimesOfADatabase(t *testing.T) {
	target, n := nodeTarget(t, server.Options{})
	const header = "subject,topic,from,to\n"
	const days = header + "A,x,-infinity,infinity\nB,x,2020-06-01T00:00:00-00:00,9999-12-31T23:59:59-00:00\n"
	const shanghai = header + "C,x,2020-05-31T16:00:00-00:00,\n"
	target.members(header+"A,x,infinity,\n", 1, "column from")
	target.members(shanghai, 0, "are read as UTC; specify their zone with -time-zone", "-dry-run")
	out := target.members(days, 0, "(2 new") + target.members(shanghai, 0, "(1 new", "-time-zone", "Asia/Shanghai")
	if strings.Contains(out, "warning") {
		t.Error(out)
	}
	wantMembers(t, n, "x", "2020-05-31", "A")
	wantMembers(t, n, "x", "2020-06-01", "A B C")
}

func TestMembersAsOfEachDate(t *testing.T) {
	target, n := nodeTarget(t, server.Options{})
	const lists = "subject,topic,day\nA,x,20240131\nB,x,20240131\nA,x,20240329\nB,x,20240329\nA,x,20240229\nC,x,20240229\nB,y,20240215\n"
	target.members(lists, 0, "use -member-as-of instead of -member-from", "-member-from", "day", "-dry-run")
	if out := target.members(lists, 0, "(4 new", "-member-as-of", "day"); strings.Contains(out, "warning") {
		t.Error(out)
	}
	target.members(lists, 0, "4 unchanged", "-member-as-of", "day")
	target.members("subject,topic\nA,x\nD,x\n", 0, "1 members that the file lacks leave", "-member-as-of", "=2024-04-30")
	for day, want := range map[string]string{"2024-01-30": "", "2024-02-28": "A B", "2024-02-29": "A C", "2024-04-29": "A B", "2025-01-01": "A D"} {
		wantMembers(t, n, "x", day, want)
	}
	wantMembers(t, n, "y", "2025-01-01", "B")
	const sectors = "subject,tag.sector,day\nA,oil,2024-01\nB,gas,2024-01\nA,gas,2024-02\nB,gas,2024-02\n"
	target.members(sectors, 0, "(3 new", "-member-as-of", "day")
	target.members("subject,tag.sector,from,to\nA,oil,2024-01,2024-02\n", 0, "1 unchanged", "-replace")
	target.members(lists+"D,x,\n", 1, "needs the date of its list", "-member-as-of", "day")
	target.members(lists, 2, "member-as-of excludes", "-member-as-of", "day", "-member-to", "day")
}

func TestMembersThroughTheLastDayIn(t *testing.T) {
	target, n := nodeTarget(t, server.Options{})
	const ranges = "subject,topic,from,to\nA,x,2023-01-01,2023-06-30\nB,x,2023-07-01,2023-08\nC,x,2023-03-01,2023-03-01\nD,x,2023-09-01,99991231\n"
	target.members(ranges, 1, "name its column with -member-through")
	if out := target.members(ranges, 0, "(4 new", "-member-through", "to"); strings.Contains(out, "warning") {
		t.Error(out)
	}
	for day, want := range map[string]string{"2023-03-01": "A C", "2023-06-30": "A", "2023-07-01": "B", "2023-08-31": "B", "2099-01-01": "D"} {
		wantMembers(t, n, "x", day, want)
	}
	target.members("subject,topic,from,to\nA,x,2023-03-02,2023-03-01\n", 1, "through 2023-03-01: the last day in is before", "-member-through", "to")
	target.members(ranges, 2, "exclude each other", "-member-through", "to", "-member-to", "to")
}

func TestMembersOfADoubtfulShapeNeedAFlag(t *testing.T) {
	target, _ := nodeTarget(t, server.Options{})
	for rows, want := range map[string]string{
		"A,x,,2023-03-14 B,x,2023-03-15,":                             "-member-through",
		"A,x,,2023-06-30 B,x,2023-07-03,":                             "-member-through", // over a weekend
		"A,x,,2023-12-29 B,x,2024-01-02,":                             "-member-through", // over a holiday
		"A,x,,2023-12-12 B,x,2023-12-15,":                             "",
		"A,small,,2023-03-14 A,large,2023-03-15,":                     "-member-through",
		"A,x,2023-01, B,x,2023-01, A,x,2023-02,":                      "-member-as-of",
		"A,x,,2023-03-14 B,x,2023-03-14,":                             "",
		"A,x,,2023-03-14 B,x,2023-03-14, C,x,2023-03-15,":             "",
		"A,x,,2023-03-14 B,x,2023-03-15, C,x,,2022-05 D,x,,2021-05":   "",
		"A,x,2020,2021 A,x,2022, B,x,2021,":                           "",
		"A,x,2020, B,x,2021, C,x,2022, A,y,2022, A,x,2020, D,x,2023,": "",
	} {
		text := "subject,topic,from,to\n" + strings.ReplaceAll(rows, " ", "\n")
		target.members(text, min(len(want), 1), want, "-dry-run")
		out := target.members(text, 0, want, "-dry-run", "-member-from", "from", "-member-to", "to")
		if strings.Contains(out, "warning") != (want != "") {
			t.Errorf("%s: %s", rows, out)
		}
	}
}
