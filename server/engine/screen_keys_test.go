package engine_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

const inDollars = `close * of(tag("currency"), fx.usd)`

func rateTable() protocol.Table {
	return protocol.Table{Name: "fx", Cadence: protocol.CadenceDay, Indicators: []protocol.Indicator{{ID: "usd"}}}
}

// tagging returns a write of rows of the form "subject kind=text ...".
func tagging(from protocol.Instant, rows ...string) *protocol.Write {
	p := new(protocol.PutSubjects)
	for _, row := range rows {
		fields := strings.Fields(row)
		u := protocol.SubjectUpdate{Subject: protocol.Subject{Key: fields[0], Topics: []string{"all"}},
			Set: protocol.FieldTags | protocol.FieldTopics, Effective: from}
		for _, tag := range fields[1:] {
			kind, text, _ := strings.Cut(tag, "=")
			u.Tags = append(u.Tags, protocol.Tag{Kind: kind, Text: text})
		}
		p.Subjects = append(p.Subjects, u)
	}
	return &protocol.Write{Subjects: p}
}

// eachCurrencySample runs a test on three subjects. C has no currency, and is the fund of B.
func eachCurrencySample(t *testing.T, test func(l ledger)) {
	eachLedger(t, append(clockTables(), rateTable()), func(l ledger) {
		l.SetClock(func() time.Time { return time.Unix(day("2023-03-31"), 0) })
		l.put("px", "A 2023-03-30 10", "A 2023-03-31 20", "B 2023-03-30 4", "B 2023-03-31 5", "C 2023-03-30 7")
		l.put("fx", "fx:EUR 2023-03-30 2", "fx:EUR 2023-03-31 3", "fx:USD 2023-03-21 1")
		apply(l.t, l.Engine, tagging(protocol.Instant{}, "A currency=fx:USD currency=fx:EUR fund=B", "B currency=fx:USD fund=C", "C fund=A"))
		apply(l.t, l.Engine, defining("px", "usd = "+inDollars, "place = rank(usd)"))
		test(l)
	})
}

func TestComputedKeys(t *testing.T) {
	eachCurrencySample(t, func(l ledger) {
		px := protocol.Screen{Table: "px"}
		for of, want := range map[string]string{
			inDollars: "60 5 -", "usd": "60 5 -", "place": "1 2 -", "sum(usd, 2d)": "80 9 -",
			`of(tag("currency"), sum(fx.usd, 2d, 1))`:                 "5 1 -",
			`of(tag("currency"), fx.usd within 5d)`:                   "3 - -",
			`of(tag("fund"), close)`:                                  "5 - 10",
			`of(tag("fund"), usd)`:                                    "5 - 30",
			`of(of(tag("fund"), tag("currency")), fx.usd)`:            "1 - 3",
			`sum(of(if(close > 15, "fx:USD", "fx:EUR"), fx.usd), 2d)`: "3 5 -",
			`of(missing, close)`:                                      "- - -",
		} {
			l.expect(px, of, want)
		}
		for key, want := range map[string]string{"fx:EUR": "3 3 3", "fx:USD": "3 1 1", "none": "3 - -"} {
			l.expect(protocol.Screen{Table: "px", Params: protocol.Params(fmt.Sprintf(`{"k":%q}`, key)),
				Columns: []protocol.ScreenColumn{{As: "key", Of: `if(subject = "A", "fx:EUR", $k)`}}}, "of(key, fx.usd)", want)
		}
		apply(l.t, l.Engine, tagging(l.instant("2023-03-31"), "B currency=fx:GBP"))
		l.expect(px, "usd", "60 - -")
		l.expect(protocol.Screen{Table: "px", At: l.instant("2023-03-30")}, "usd", "20 4 -")
		l.put("fx", "fx:GBP 2023-03-31 4")
		l.expect(px, "usd", "60 20 -")
		l.put("fx", "fx:GBP 2023-03-31 5")
		l.expect(px, "usd", "60 25 -")
		for key, want := range map[string]string{`"none"`: "expected a subject", "close": "found a number, expected the key",
			"lower(period)": "describes a report", `if(place = 1, "A", "B")`: "function of the universe", `tag("none")`: "a tag kind"} {
			err := l.Screen(l.t.Context(), &protocol.Screen{Table: "px", Where: "of(" + key + ", close) > 0"}, new(protocol.ScreenResult))
			if !errors.Is(err, protocol.ErrBadRequest) || !strings.Contains(err.Error(), want) {
				l.t.Errorf("%s: %v, want %q", key, err, want)
			}
		}
	})
}

// requestsInDollars returns each kind of request that reads the rates, with the same notice.
func requestsInDollars(want string) (cases []noticeCase) {
	px, shown := protocol.Screen{Table: "px"}, protocol.View{Table: "px", IDs: []string{"close", "usd"}}
	for _, q := range []protocol.Message{
		sortedBy(inDollars, px), sortedBy("place", px), sortedBy("sum(usd, 2d)", px),
		&protocol.Screen{Table: "px", Where: "usd > 50"}, &protocol.Screen{Table: "px", Among: "usd > 50"},
		&protocol.Screen{Table: "px", Columns: []protocol.ScreenColumn{{Of: "usd"}}},
		&protocol.Groups{Screen: px, By: "usd > 50"},
		rankedBy("usd", protocol.Snapshot{View: protocol.View{Table: "px"}}),
		&protocol.Snapshot{View: shown, Topic: "all", Ranking: protocol.Ranking{Field: "close"}},
		&protocol.SelectPeriod{View: shown, Selection: protocol.Selection{Topic: "all", Kind: "currency"}, Ranking: protocol.Ranking{Field: "usd"}},
	} {
		cases = append(cases, noticeCase{q, want})
	}
	return cases
}

func TestNoticesOfComputedKeys(t *testing.T) {
	eachCurrencySample(t, func(l ledger) {
		px := protocol.Screen{Table: "px"}
		checkNotices(t, l.Engine, requestsInDollars(""))
		apply(t, l.Engine, tagging(protocol.Instant{}, "B currency=C"))
		checkNotices(t, l.Engine, requestsInDollars(`unknown_key 1: *"C" has no report in table "fx"; import its reports, or correct the key`))
		apply(t, l.Engine, tagging(protocol.Instant{}, "B currency=fx:GBP"))
		checkNotices(t, l.Engine, append(requestsInDollars(`unknown_key 1: the function of has no value for 1 subject: no subject has the key "fx:GBP"`),
			noticeCase{sortedBy(`if(tag("currency") = "fx:GBP", close, usd)`, px), ""},
			noticeCase{sortedBy(`of(tag("fund"), usd)`, protocol.Screen{Table: "px", Subjects: []string{"A"}}), "unknown_key 1"},
			noticeCase{sortedBy("usd", protocol.Screen{Table: "px", Subjects: []string{"A"}}), ""}))
		l.put("fx", "fx:GBP 2023-03-20 4")
		checkNotices(t, l.Engine, requestsInDollars(""))
	})
}

func TestAPanelNoticesComputedKeysOnEveryDate(t *testing.T) {
	eachCurrencySample(t, func(l ledger) {
		l.put("fx", "fx:GBP 2023-03-31 5")
		apply(t, l.Engine, tagging(protocol.Instant{}, "B currency=fx:GBP"))
		q := &protocol.Panel{Screen: protocol.Screen{Table: "px", Notices: true, Columns: []protocol.ScreenColumn{{Of: "usd"}}}}
		var batch protocol.PanelBatch
		_, err := l.Call(t.Context(), operation.Call{Op: protocol.OpPanel, Request: q, Response: &batch, Each: func() error { return nil }})
		if err != nil || len(batch.Notices) != 1 || !strings.Contains(batch.Notices[0].Message, `1 subject: on 2023-03-30, "fx:GBP" has no report`) {
			t.Errorf("%+v, %v", batch.Notices, err)
		}
	})
}

func TestABacktestNoticesTheComputedKeysOfItsPrice(t *testing.T) {
	eachCurrencySample(t, func(l ledger) {
		apply(t, l.Engine, tagging(protocol.Instant{}, "B currency=fx:GBP"))
		q := &protocol.Returns{Price: "px.usd", Weight: "close", Delay: protocol.Some(0), Backtest: protocol.Backtest{Known: protocol.KnownAtDate,
			Dates: []int64{day("2023-03-30"), day("2023-03-31")}, Screen: protocol.Screen{Table: "px", Notices: true}}}
		var p protocol.Performance
		if err := l.Returns(t.Context(), q, &p); err != nil || len(p.Notices) == 0 || !strings.Contains(p.Notices[0].Message, `no subject has the key "fx:GBP"`) {
			t.Errorf("%+v, %v", p.Notices, err)
		}
	})
}

// pricedIn returns the writes that give subjects so many currencies, each with a rate on a day.
func pricedIn(currencies, subjects int, key func(int) string, date int64) []*protocol.Write {
	rates, rows := &protocol.Put{Table: "fx"}, make([]string, subjects)
	for i := range currencies {
		rates.Reports = append(rates.Reports, protocol.Report{Subject: fmt.Sprint("fx:", i), ReportDate: date, Values: []float64{float64(currencies + i)}})
	}
	for i := range rows {
		rows[i] = fmt.Sprintf("%s currency=fx:%d fund=%s", key(i), i%currencies, key(i%5))
	}
	return []*protocol.Write{{Tables: &protocol.PutTables{Tables: []protocol.Table{rateTable()}}},
		defining("px", "usd = "+inDollars), {Put: rates}, tagging(protocol.Instant{}, rows...)}
}

func TestComputedKeysOnShardsAndTheirLimit(t *testing.T) {
	for _, split := range []string{"px", "fx", "px fx"} {
		s := marketSplitBy(t, func(table string) bool { return strings.Contains(split, table) })
		px, few := protocol.Screen{Table: "px", Notices: true}, []string{splitKey(3), splitKey(1_024), splitKey(1_400)}
		for _, currencies := range []int{7, 1_025, 1_024} {
			for _, w := range pricedIn(currencies, splitSubjects, splitKey, splitDay(0)) {
				if _, err := s.Apply(w); err != nil {
					t.Fatal(err)
				}
			}
			for q, limited := range map[oracletest.Query]bool{
				sortedBy("usd", px): true, splitRanking("px", "usd", 0, 5): true, &protocol.Groups{Screen: px, By: "usd > 500"}: true,
				&protocol.Screen{Table: "px", Topic: "all", Columns: []protocol.ScreenColumn{{As: "x", Of: inDollars}}}: true,
				sortedBy("usd", protocol.Screen{Table: "px", Subjects: few, Notices: true}):                             false,
				rankedBy("usd", protocol.Snapshot{View: protocol.View{Table: "px"}, Subjects: few}):                     false,
				sortedBy(`sum(close - of(tag("fund"), close), 3d) * of(if(lot > 1, "fx:1", "fx:2"), fx.usd)`, px):       false,
			} {
				err := oracletest.Ask(s, q, nil).Err
				if want := limited && currencies > 1_024; want != (err != nil) || want && !strings.HasPrefix(err.Error(), "of: found more than 1024 distinct keys") {
					t.Errorf("%s split, %d keys: %s: %.2000v", split, currencies, oracletest.Describe(q), err)
				}
			}
		}
	}
}

func TestShardsBorrowTheComputedKeysOfAnExecution(t *testing.T) {
	q := &protocol.Screen{Table: "px", Where: `of(if(lot >= 0, "none", missing), close) > 0`}
	prepared, err := splitMarket(t).PrepareScreen(q)
	if err != nil {
		t.Fatal(err)
	}
	var r protocol.ScreenResult
	if err := prepared.Execute(&protocol.ScreenChange{Texts: []string{splitKey(3)}}, &r); err != nil || r.Total != splitSubjects {
		t.Errorf("%d matches, %v", r.Total, err)
	}
}

func TestATickRecomputesOnlyItsOwnComputedKeys(t *testing.T) {
	const subjects = 600
	d := openTradingDay(t, subjects, 3, []string{"usd = close"}, engine.Options{})
	for _, w := range pricedIn(7, subjects, marketKey, d.today*protocol.SecondsPerDay) {
		d.write(w)
	}
	e := d.engines[0]
	e.IndexAll()
	d.work(e.Reader, d.tick, subjects, subjects)
	// Without a query, only the upkeep of the formula view computes anything.
	if got := d.work(e.Reader, func() { d.put(0, 5, d.today, d.today, 1) }); got.Formulas != 5 || got.Steps != 0 {
		t.Errorf("the tick computed %+v", got)
	}
	if got := d.work(e.Reader, func() {}, subjects, 30); got.Formulas+got.Steps != 0 {
		t.Errorf("the queries after it computed %+v", got)
	}
}
