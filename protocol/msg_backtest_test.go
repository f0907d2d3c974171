package protocol

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestParseKnowledge(t *testing.T) {
	for text, want := range map[string]int{"at": 0, "at+30d": 30, "at-1d": -1, "at-100000d": -MaxLag} {
		if known, lag, ok := ParseKnowledge(text); !ok || known != KnownAtDate || lag != want {
			t.Errorf("%s: %d, %d, %t", text, known, lag, ok)
		}
	}
	for _, text := range []string{"", "at1d", "at-1", "at-d", "at+-1d", "at--1d", "at-100001d", "at -1d", "2020"} {
		if _, _, ok := ParseKnowledge(text); ok {
			t.Errorf("%q was accepted", text)
		}
	}
}

func TestEndsOfARange(t *testing.T) {
	from, to := time.Date(2024, 2, 24, 12, 0, 0, 0, time.UTC).Unix(), time.Date(2024, 3, 3, 23, 59, 59, 0, time.UTC).Unix()
	for every, want := range map[Every]string{EveryDay: "24 25 26 27 28 29 01 02 03", EveryWeek: "25 03", EveryMonth: "29"} {
		ends, err := every.Ends(from, to)
		var days []string
		for _, end := range ends {
			days = append(days, strings.TrimSuffix(time.Unix(end, 0).UTC().Format("02 15:04:05"), " 23:59:59"))
		}
		if got := strings.Join(days, " "); err != nil || got != want {
			t.Errorf("every %s: %s, %v; want %s", every, got, err, want)
		}
	}
	if ends, err := EveryDay.Ends(0, MaxBacktestDates*SecondsPerDay); len(ends) != MaxBacktestDates {
		t.Errorf("%d dates, %v", len(ends), err)
	}
	for _, bounds := range [][2]int64{{0, (MaxBacktestDates + 1) * SecondsPerDay}, {0, 100}, {to, from}, {MinTime - 1, 0}} {
		if _, err := EveryDay.Ends(bounds[0], bounds[1]); err == nil {
			t.Errorf("the range %v was accepted", bounds)
		}
	}
}

func TestOptionsAndNoticesNeedTheirFeatures(t *testing.T) {
	for i, tt := range []struct {
		op   Op
		m    Message
		want []string
	}{
		{OpSnapshot, &Snapshot{Where: "a > 0"}, nil},
		{OpSnapshot, &Snapshot{Notices: true}, []string{FeatureNotices}},
		{OpSnapshot, &Snapshot{Fresh: FreshCurrent}, []string{FeatureRelease08}},
		{OpSnapshot, &Snapshot{Notices: true, Fresh: FreshCurrent}, []string{FeatureNotices, FeatureRelease08}},
		{OpSelectPeriod, &SelectPeriod{Notices: true}, []string{FeatureNotices}},
		{OpScreen, &Screen{Among: "a > 0", Notices: true}, []string{FeatureOptions, FeatureNotices}},
		{OpGroups, &Groups{Screen: Screen{Fresh: "1d"}}, []string{FeatureOptions}},
		{OpExplain, &Explain{Screen: Screen{ReportTypes: []string{"annual"}}}, []string{FeatureOptions}},
		{OpBacktest, &Backtest{Dates: []int64{1}, Lag: 1}, nil},
	} {
		if got := tt.op.RequestFeatures(tt.m).Names(); !slices.Equal(got, tt.want) {
			t.Errorf("case %d needs %v, want %v", i, got, tt.want)
		}
		if tt.op.NeedsDowngrade(FeatureSetOf(FeatureScreenDetails, FeatureFormerKeys, FeatureRelease08)) {
			t.Errorf("the response of case %d depends on features", i)
		}
	}
	if got := requestGates[OpSnapshot].fields; len(got) != 2 {
		t.Errorf("Snapshot has %d fields with features; RequestFeatures checks only Notices and Fresh", len(got))
	}
	if !(&Screen{Among: "px.close > 5"}).NamesTables() {
		t.Error("a table in among is not noticed, so permissions would not apply to it")
	}
}
