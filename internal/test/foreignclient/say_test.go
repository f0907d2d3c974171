package foreignclient

import (
	"fmt"
	"math"
	"strings"
	"testing"
)

// TestWholeWay greets, writes, asks and deletes as an application would, and compares every answer.
func TestWholeWay(t *testing.T) { each(t, wholeWay) }

func wholeWay(t *testing.T, addr string) {
	s := meet(t, addr)
	s.wants(opPing, nil, "ok")
	s.wants(opPutSubjects, l(l(
		l("us:A", 63, "Alpha", "213001", "2001-02-03", "stock", keysOf("pool", "big"), l(l("concept", "AI"), l("concept", "bank"))),
		l("us:B", 16+32, "", "", "", "", keysOf("pool"), l(l("concept", "AI"))))), "ok")
	q3, q4, declared := secondsOf("2023-09-30"), secondsOf("2023-12-31"), secondsOf("2024-03-29")
	written := s.wants(opPut, l("finance", keysOf("1001", "parent_holder_net_profit"), l(
		l("us:A", q3, "0408", nil, "596002", 2023, l(10.5, nil)),
		l("us:A", q4, "0408", declared, "596001", 2023, l(12, 3)),
		l("us:B", q4, "0408", declared, "596001", 0, l(11)))), "ok")
	if written.applied == 0 {
		t.Error("a write has no index")
	}
	view := l("finance", keysOf("1001", "parent_holder_net_profit"), nil, nil, 1+2)
	read := s.wants(opSnapshot, l(view, l("1001", 0, 0, 2), nil, "pool"),
		"us:A (Alpha, 213001, 2001-02-03, stock) 2023-12-31 @2024-03-29 #0408 p596001 y2023 | 12 3",
		"us:B (us:B, 213001, , stock) 2023-12-31 @2024-03-29 #0408 p596001 y2023 | 11 -")
	if read.applied < written.applied {
		t.Errorf("a read shows index %d, the write before it has %d", read.applied, written.applied)
	}
	s.wants(opSnapshot, l(l("", keysOf("1001"), nil, nil, 16), l("1001", 1, 0, 1), keysOf("us:A", "us:B")), "us:B | 11", "more")
	s.wants(opPeriod, l(l("", keysOf("1001")), keysOf("us:B", "us:A"), l(q3, q4)),
		"us:B 2023-12-31 @2024-03-29 #0408 p596001 y2023 | 11", "--",
		"us:A 2023-12-31 @2024-03-29 #0408 p596001 y2023 | 12", "us:A 2023-09-30 #0408 p596002 y2023 | 10.5", "--")
	s.wants(opRecent, l(l("", keysOf("1001"), keysOf("0408")), keysOf("us:A"), nil, 1), "us:A 2023-12-31 @2024-03-29 #0408 p596001 y2023 | 12", "--")
	s.wants(opRecent, l(l("", keysOf("1001")), keysOf("us:A"), l(q3+3600)), "us:A 2023-09-30 #0408 p596002 y2023 | 10.5", "--")
	s.wants(opSelectSnapshot, l(l("concept", "pool", "", "ban"), l("", keysOf("1001"))), "us:A | 12")
	s.wants(opSelectPeriod, l(l("concept", "pool", "", "AI", 1), l("", keysOf("1001")), l("1001", 1, 0, 1)),
		"us:B 2023-12-31 @2024-03-29 #0408 p596001 y2023 | 11", "--", "us:A 2023-09-30 #0408 p596002 y2023 | 10.5", "--")
	s.wants(opValues, l("tag.concept", "pool"), "[[[AI 2] [bank 1]]]")
	s.wants(opValues, l("topic", "", "big"), "[[[pool 2]]]")
	s.wants(opSubjects, l("", l(l("", "AI"))), "code 1", "kind")
	s.wants(opSubjects, l("big"), "[[[us:A Alpha 213001 2001-02-03 stock [big pool] [[concept AI] [concept bank]]]]]")
	handle := s.ask(opPrepare, l(opSnapshot, packed(t, l(l("", keysOf("1001")), nil, keysOf("us:A", "us:B")))))
	s.wants(opExecute, l(field(handle.payload, 0)), "us:A | 12", "us:B | 11")
	s.wants(opExecute, l(field(handle.payload, 0), 1, 1, nil, 1), "us:A | 12")
	s.wants(opForget, l(field(handle.payload, 0)), "ok")
	s.wants(opExecute, l(field(handle.payload, 0)), "code 16")
	if tables := s.ask(opTables, nil); text(field(listOf(field(tables.payload, 1))[0], 1)) != "finance" {
		t.Errorf("tables: %v", tables.payload)
	}
	s.wants(opRemove, l(1, "finance", keysOf("us:A"), l(q4), nil, nil, 0, "", nil, 1), "[1 2]") // what would go
	s.wants(opRemove, l(1, "finance", keysOf("us:A"), l(q4)), "[1 2]")
	s.wants(opRename, l("us:A", "us:C"), "[1 1 1]")
	s.wants(opSnapshot, l(view, nil, nil, "pool"),
		"us:B (us:B, 213001, , stock) 2023-12-31 @2024-03-29 #0408 p596001 y2023 | 11 -", "us:C (Alpha, 213001, 2001-02-03, stock) 2023-09-30 #0408 p596002 y2023 | 10.5 -")
	s.wants(opRemove, l(2, "", keysOf("us:C")), "[1 1 1]")
	s.wants(opDelete, l("finance", keysOf("us:B")), "ok")
	s.wants(opSnapshot, l(view, nil, nil, "pool"), "")
}

// put writes reports of table 1 with a value of 1001 each, without type, declare date, period and
// year.
func (f *foreignClient) put(reports ...fields) {
	f.t.Helper()
	list := fields{}
	for _, r := range reports {
		list = append(list, l(r[0], r[1], "", nil, "", 0, r[2:]))
	}
	f.wants(opPut, l("", keysOf("1001"), list), "ok")
}

// plain is a view of 1001 in table 1.
var plain = l("", keysOf("1001"))

// TestReportsWithoutADeclareDateAreKnownFromTheirReportDate is section 4.1, "Which report".
func TestReportsWithoutADeclareDateAreKnownFromTheirReportDate(t *testing.T) {
	each(t, func(t *testing.T, addr string) {
		s := meet(t, addr)
		at, again := secondsOf("2023-12-31"), secondsOf("2024-03-01")
		s.wants(opPut, l("", keysOf("1001"), l(l("a", at, "", nil, "", 0, l(1)), l("a", at, "", again, "", 0, l(2)),
			l("b", secondsOf("2024-01-15"), "", nil, "", 0, l(5)))), "ok")
		for known, want := range map[int64][3]string{
			at - 1:    {"", "", ""},
			at:        {"a | 1", "a 2023-12-31 #0408 p y2023 | 1\n--", "a 2023-12-31 #0408 p y2023 | 1\n--"},
			again - 1: {"b | 5\na | 1", "a 2023-12-31 #0408 p y2023 | 1\n--", "a 2023-12-31 #0408 p y2023 | 1\n--"},
			again:     {"b | 5\na | 2", "a 2023-12-31 @2024-03-01 #0408 p y2023 | 2\n--", "a 2023-12-31 @2024-03-01 #0408 p y2023 | 2\n--"},
		} {
			view := l("", keysOf("1001"), nil, known)
			s.wants(opSnapshot, l(view, nil, keysOf("a", "b")), want[0])
			s.wants(opPeriod, l(view, keysOf("a")), want[1])
			s.wants(opRecent, l(view, keysOf("a"), nil, 1), want[2])
		}
		// Every declaration, in the order of declare dates, none before all.
		s.wants(opPeriod, l(l("", keysOf("1001"), nil, nil, 4), keysOf("a")), "a 2023-12-31 @2024-03-01 #0408 p y2023 | 2", "a 2023-12-31 #0408 p y2023 | 1", "--")
	})
}

// TestPutSaysWhetherItReplaces is section 4.3, Identity.
func TestPutSaysWhetherItReplaces(t *testing.T) {
	each(t, func(t *testing.T, addr string) {
		s := meet(t, addr)
		at := secondsOf("2023-12-31")
		put := func(ids fields, keep int, kind string, declared any, period string, year int, values ...any) {
			t.Helper()
			s.wants(opPut, l("", ids, l(l("c", at, kind, declared, period, year, values)), nil, 0, keep), "ok")
		}
		shows := func(want ...string) {
			t.Helper()
			s.wants(opPeriod, l(l("", keysOf("1001", "1002"), nil, nil, 4), keysOf("c")), append(want, "--")...)
		}
		both := keysOf("1001", "1002")
		put(both, 0, "", nil, "596001", 2022, 1, 2)
		put(keysOf("1001"), 0, "0408", nil, "", 0, 9) // the default type is the same identity; it is replaced whole
		shows("c 2023-12-31 #0408 p y2023 | 9 -")
		put(both, 0, "", nil, "596001", 2022, 1, 2)
		put(keysOf("1002"), 7, "", nil, "", 0, 7)
		shows("c 2023-12-31 #0408 p596001 y2022 | 1 7")
		put(keysOf("1002"), 1, "", nil, "", 0, 8)
		shows("c 2023-12-31 #0408 p y2023 | 1 8")
		put(both, 7, "", nil, "", 0, nil, 6) // nil of a column that is named, and a report that is too short, are no value
		shows("c 2023-12-31 #0408 p y2023 | - 6")
		put(both, 7, "", nil, "", 0, 5)
		shows("c 2023-12-31 #0408 p y2023 | 5 -")
		put(keysOf("1002"), 7, "", at+86400, "", 0, 3) // a restatement takes nothing from the one before it
		shows("c 2023-12-31 @2024-01-01 #0408 p y2023 | - 3", "c 2023-12-31 #0408 p y2023 | 5 -")
		s.wants(opPut, l("", keysOf("1001"), l(l("c", at, "", nil, "", 0, l(1))), nil, 0, 8), "code 1")
		s.wants(opPut, l("", both, l(l("d", at, "", nil, "596001", 0, l(1, 2)), l("d", at, "", nil, "", 0, l(nil, 4)))), "code 1") // They conflict.
		s.wants(opPeriod, l(l("", both), keysOf("d")))
	})
}

// TestMissingValuesAreLastAndTiesAreByKey is section 4.1, Ranking.
func TestMissingValuesAreLastAndTiesAreByKey(t *testing.T) {
	each(t, func(t *testing.T, addr string) {
		s := meet(t, addr)
		at, keys := secondsOf("2023-12-31"), keysOf("s", "r", "q", "p", "Q", "é", "z", "y")
		s.put(l("p", at, 1), l("q", at, 1), l("Q", at, 1), l("é", at, 1), l("r", at, nil), l("R", at, nil), l("s", at, 2), l("z", at, math.Copysign(0, -1)), l("y", at, 0))
		keys = append(keys, "R")
		const tied = "Q | 1\np | 1\nq | 1\né | 1"
		const none = "R | -\nr | -"
		s.wants(opSnapshot, l(plain, l("1001"), keys), "s | 2", tied, "y | 0", "z | -0", none)
		s.wants(opSnapshot, l(plain, l("1001", 1), keys), "y | 0", "z | -0", tied, "s | 2", none)
		s.wants(opSnapshot, l(plain, l("declare_date", 1, 0, 3), keys), "Q | 1", "R | -", "p | 1") // nobody has one: all tie
		s.wants(opSnapshot, l(plain, l("subject", 0, 0, 2), keys), "é | 1", "z | -0")
		s.wants(opSnapshot, l(plain, l("1001", 2), keys), "code 1")
	})
}

// TestWhatMayBeNil is sections 1.2 and 1.3: the payload may be nil, what stands before it may not,
// and nothing may be left out.
func TestWhatMayBeNil(t *testing.T) {
	each(t, func(t *testing.T, addr string) {
		s := meet(t, addr)
		s.wants(opPing, nil, "ok")
		s.wants(opPing, l(), "ok")
		s.wants(opSnapshot, nil, "code 1") // a Snapshot with all defaults asks for nothing
		s.wants(opSearch, nil, "")
		for i, broken := range []fields{
			{nil, opPing, 0, 0, nil}, {7, nil, 0, 0, nil}, {7, opPing, nil, 0, nil}, {7, opPing, 0, nil, nil}, {7, opPing, 0, 0}, {7, opPing, 2, 0, nil, nil},
			{7, opPing, 0, 0, l(1)}, {0, opPing, 0, 0, nil}, {7, opGet, 0, 0, l("", "a", 3)}, {7, opPing, 0, 0, nil, nil},
		} {
			t.Run(fmt.Sprint(i), func(t *testing.T) {
				s := meet(t, addr)
				if a := s.exchange(frame(packed(t, broken))); a.code != 13 {
					t.Errorf("%v is answered %+v, want a protocol error", broken, a)
				}
				s.closed()
			})
		}
	})
}

// TestTotalIsOfSearches is section 4.4: GET has none.
func TestTotalIsOfSearches(t *testing.T) {
	each(t, func(t *testing.T, addr string) {
		s := meet(t, addr)
		s.put(l("a", secondsOf("2023-12-31"), 1), l("b", secondsOf("2023-12-31"), 2), l("b", secondsOf("2022-12-31"), 3))
		s.wants(opGet, l("", "b"), "b 2022-12-31 #0408 p y2022 | operating_income=3", "b 2023-12-31 #0408 p y2023 | operating_income=2", "--")
		s.wants(opSearch, l("", nil, nil, 0, 1), "a 2023-12-31 #0408 p y2023 | operating_income=1", "--", "total 2")
		s.wants(opSearch, l("", keysOf("b", "b", "no", "a"), nil, 1), "b 2022-12-31 #0408 p y2022 | operating_income=3", "b 2023-12-31 #0408 p y2023 | operating_income=2", "--", "total 2")
		s.wants(opGet, l("", "no"), "code 3", `"no"`)
		s.wants(opSnapshot, l(plain, nil, keysOf("a", "b")), "b | 2", "a | 1")
	})
}

// TestUnknownBitsAreRefused is section 4.1, with, and 4.3, keep and set.
func TestUnknownBitsAreRefused(t *testing.T) {
	each(t, func(t *testing.T, addr string) {
		s := meet(t, addr)
		s.wants(opPutSubjects, l(l(l("a", 16+32, "", "", "", "", keysOf("pool"), l(l("concept", "x"))))), "ok")
		selection := l("concept", "pool")
		for _, bit := range []int{8, 64, 128} {
			view := l("", keysOf("1001"), nil, nil, bit)
			for op, payload := range map[int]fields{
				opSnapshot: l(view, nil, keysOf("a")), opPeriod: l(view, keysOf("a")), opRecent: l(view, keysOf("a")),
				opSelectSnapshot: l(selection, view), opSelectPeriod: l(selection, view),
			} {
				s.wants(op, payload, "code 1", "with")
				s.wants(opPrepare, l(op, packed(t, payload)), "code 1", "with")
			}
		}
		s.wants(opPutSubjects, l(l(l("a", 128))), "code 1")
	})
}

// TestUnknownSubjectsAreLeftOut is section 4.1, "Names in queries".
func TestUnknownSubjectsAreLeftOut(t *testing.T) {
	each(t, func(t *testing.T, addr string) {
		s := meet(t, addr)
		at := secondsOf("2023-12-31")
		s.put(l("a", at, 1), l("b", at, 2))
		s.wants(opPutSubjects, l(l(l("empty", 0))), "ok")
		const a, b = "a 2023-12-31 #0408 p y2023 | 1", "b 2023-12-31 #0408 p y2023 | 2"
		for _, op := range []int{opPeriod, opRecent} {
			s.wants(op, l(plain, keysOf("no", "b", "empty", "\xff", "", "a")), b, "--", a, "--")
			s.wants(op, l(plain, keysOf("no", "neither")), "")
			s.wants(op, l(plain, fields{}), "code 1", "subjects")
			s.wants(op, l(l("", keysOf("nonsense")), keysOf("a")), "code 2", "nonsense")
			s.wants(op, l(l("nowhere", keysOf("1001")), keysOf("a")), "code 3", "nowhere")
			s.wants(op, l(l("", keysOf("1001"), keysOf("no type")), keysOf("a")), "")
		}
		s.wants(opSnapshot, l(plain, nil, keysOf("no", "a", "empty")), "a | 1")
		s.wants(opSnapshot, l(plain, nil, keysOf("no")), "")
		s.wants(opSnapshot, l(plain, nil, nil, "no pool"), "code 3", "no pool")
		s.wants(opSnapshot, l(plain, nil, keysOf("a"), "pool"), "code 1")
		s.wants(opSnapshot, l(plain, l("category"), keysOf("a")), "code 2", "category")
	})
}

// TestRepetitions is section 4.1, "Names in queries", and 4.3, "Repetitions in writes".
func TestRepetitions(t *testing.T) {
	each(t, func(t *testing.T, addr string) {
		s := meet(t, addr)
		at := secondsOf("2023-12-31")
		s.put(l("a", at, 1), l("b", at, 2), l("a", secondsOf("2022-12-31"), 3))
		const a, old, b = "a 2023-12-31 #0408 p y2023 | 1", "a 2022-12-31 #0408 p y2022 | 3", "b 2023-12-31 #0408 p y2023 | 2"
		s.wants(opSnapshot, l(plain, nil, keysOf("a", "b", "a")), "b | 2", "a | 1")
		s.wants(opPeriod, l(plain, keysOf("b", "a", "b")), b, "--", a, old, "--")
		s.wants(opRecent, l(plain, keysOf("a", "b", "a"), l(at, at+3600, at)), a, "--", b, "--")
		s.wants(opRecent, l(l("", keysOf("1001"), keysOf("0408", "0408")), keysOf("a", "a"), nil, 1), a, "--")
		// Ids: the first place counts, an id and the code of the same indicator are two columns, ""
		// is none.
		s.wants(opSnapshot, l(l("", keysOf("1001", "1002", "", "1001", "operating_income", "1002")), nil, keysOf("a")), "a | 1 - 1")
		s.wants(opSnapshot, l(l("", keysOf("year", "1001", "year", "report_date")), nil, keysOf("a")), "a 2023-12-31 #0408 p y2023 | 1")
		s.wants(opSnapshot, l(l("", keysOf("", "")), nil, keysOf("a")), "code 1")
		// Writes.
		for _, ids := range []fields{keysOf("1001", "1001"), keysOf("1001", "operating_income")} {
			s.wants(opPut, l("", ids, l(l("a", at, "", nil, "", 0, l(1, 2)))), "code 1", "1001")
		}
		s.wants(opPutSubjects, l(l(l("a", 1, "one"), l("a", 1+16+32, "two", "", "", "", keysOf("x", "y", "x"), l(l("c", "t"), l("c", "t"))))), "ok")
		s.wants(opSubjects, l("x"), "[[[a two 213001  stock [x y] [[c t]]]]]")
		s.wants(opRemove, l(1, "1", keysOf("b", "b", "no")), "[1 1]")
		s.wants(opDelete, l("", keysOf("a", "a", "no")), "ok")
		s.wants(opPutTables, l(l(l(0, "t", "", l(l("i"))), l(0, "t", "", l(l("i"), l("j"))))), "ok")
		if got := s.ask(opTables, nil); !strings.Contains(fmt.Sprint(got.payload), "[4 t 0408 [[i] [j]]]") {
			t.Errorf("tables: %v", got.payload)
		}
	})
}
