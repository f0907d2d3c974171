package cells

import (
	"math"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
)

func TestNumberSpellings(t *testing.T) {
	none := math.NaN()
	for _, c := range []struct {
		by   Numbers
		want map[string]float64
	}{
		{Numbers{}, map[string]float64{
			"(12.5)": -12.5, "（12）": -12, "12.5-": -12.5, "–3": -3, "１２．５": 12.5, "$2,500.50": 2500.5, "-$5": -5, "$-5": -5, "($5)": -5,
			"$ (5)": -5, "5 €": 5, "HK$7": 7, "USD 7": 7, "$1.234": 1.234, "$ -": none, "1,23,456": 123456, "₹12,34,56,789.5": 123456789.5,
			"1,234,567": 1234567, "1 234.5": 1234.5, "1'234": 1234, "1.5B": 1.5e9, "1.1K": 1100, "2.5m": 2.5e6, "-3T": -3e12, "(1.5B)": -1.5e9,
			"(1.5)M": -1.5e6, "$1.5 bn": 1.5e9, "2 million": 2e6, "1.2亿元": 1.2e8, "3万美元": 3e4, "5千元": 5000, "7元": 7,
			"4.8 p": 4.8, "-4.8 bep": -4.8, "4.8 (e)": 4.8, ":": none, ": c": none, ": m": none,
		}},
		{Numbers{Thousands: ','}, map[string]float64{"(1,234)": -1234, "1,23,456": 123456, "$1,234M": 1.234e9}},
		{Numbers{Foreign: true}, map[string]float64{"1,5": 1.5, "1.234,5 €": 1234.5, "1\u00a0234,5": 1234.5, "1.234.567": 1234567, "1.234亿": 1.234e8}},
		{Numbers{Decimal: ','}, map[string]float64{"1.234,5": 1234.5, "1 234": 1234, "1.250": 1250, "350,5 T€": 350500, "1.250 TEUR": 1.25e6}},
		{Numbers{Decimal: '.'}, map[string]float64{"1,250": 1250, "1.250": 1.25}},
		{Numbers{Foreign: true}, map[string]float64{
			"350 TEUR": 350e3, "350 tSEK": 350e3, "-350 TUSD": -350e3, "2 Tsd. €": 2000, "1,5 Mio. EUR": 1.5e6, "1,5 Mrd": 1.5e9, "1,5 M€": 1.5e6,
			"$1.2T": 1.2e12, "1.2T USD": 1.2e12,
		}},
		{Numbers{Decimal: ',', Suffix: SuffixScale}, map[string]float64{"1,5B": 1.5e9, "€2T": 2e12, "350 T€": 350e3}},
		{Numbers{Percent: PercentFraction}, map[string]float64{"(12.5%)": -0.125, "(12.5)%": -0.125}},
		{Numbers{Suffix: SuffixFlags}, map[string]float64{"1.5 b": 1.5, "1.5 m": 1.5}},
		{Numbers{Suffix: SuffixScale}, map[string]float64{"1.5 b": 1.5e9, "1.5 m": 1.5e6, "2 t": 2e12}},
	} {
		for text, want := range c.want {
			if got, err := c.by.Parse(text); err != nil || got != want && (!math.IsNaN(got) || !math.IsNaN(want)) {
				t.Errorf("%q by %+v: got %v, %v; want %v", text, c.by, got, err, want)
			}
		}
	}
}

func TestRejectedNumberSpellings(t *testing.T) {
	for text, want := range map[string]string{
		"(1,234)": "-thousands , reads -1234, -decimal , reads -1.234", "€1.234": "-thousands . reads 1234", "1.5 b": "-suffix scale",
		"2 mrd": "-suffix flags", "#DIV/0!": "spreadsheet error", "(5%)": "-percent",
		"350T€": "a thousand or a trillion", "350 T EUR": "a thousand or a trillion", "2 T$": "a thousand or a trillion", "€350T": "a thousand",
		"350 T": "tonnes", "2 Bio. €": "10^9 or 10^12", "1.250 Mio.": "-thousands . reads 1250000000", "1.250 TUSD": "-thousands .", "5 M.": "",
		"true": "a boolean column",
		"(-5)": "", "--5": "", "-5-": "", "(5": "", "()": "", "$": "", "$$5": "", "50¢": "", "7203.T": "", "5 t": "", "1.5BB": "", "4.8p": "",
		"12,34,56": "", "1,2,345": "", "ca. 5": "", "5 kg": "", "1 2": "", "<5": "",
	} {
		if got, err := new(Numbers).Parse(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, %v; want an error with %q", text, got, err, want)
		}
	}
}

func TestSampleDecidesAmbiguousNumbers(t *testing.T) {
	for _, c := range []struct {
		foreign      bool
		sample, text string
		want         float64 // 0 = an error
	}{
		{false, "2,500.50", "1,234", 1234}, {false, "2.5", "1,234", 0}, {false, "2,5", "1,234", 1.234}, {false, "2,5", "1.234", 0},
		{false, "2,5|1.234", "2,5", 0}, {true, "2.5", "1.234", 1.234}, {true, "2,5", "1.234", 0}, {true, "1.234,5", "1.234", 1234},
		{true, "2.5|2,5", "1.234", 0}, {true, "7|1.234", "1.234", 0}, {true, "2.5", "2,5", 0}, {true, ": c", "1.5 b", 1.5},
		{false, "45 bp", "1.5 bn", 0}, {false, "3 pc", "1.5 mn", 0}, {false, "120 p|:", "2.5 m", 0},
		{true, "2,5", "2 Billion", 0}, {true, "7", "1,5B", 0}, {true, "7", "1,5T", 0},
		{false, "$2MM", "$5M", 0}, {false, "$2MM", "$5MM", 5e6}, {false, "$2B", "$5M", 5e6},
	} {
		n := Numbers{Foreign: c.foreign}
		n.Learn(strings.Split(c.sample, "|"))
		if got, err := n.Parse(c.text); got != c.want || (err != nil) != (c.want == 0) {
			t.Errorf("%+v: got %v, %v", c, got, err)
		}
	}
}

func TestSampleDecidesDayAndMonth(t *testing.T) {
	for sample, want := range map[string]string{
		"03/04/2023 31/12/2023 2023-01-01": "D/M/YYYY", "1/31/2024 1/2/2024": "M/D/YYYY", "03/04/2023": "", "31/12/2023 12/31/2023": "",
		"12/31/23": "", "2023": "",
	} {
		if got, _ := LearnLayout(strings.Fields(sample)); got != want {
			t.Errorf("%s: got %q, want %q", sample, got, want)
		}
	}
}

func TestPeriodNames(t *testing.T) {
	for _, c := range []struct{ layout, text, want string }{
		{"", "2021 [YR2021]", "2021-12-31"}, {"", "2021Q1 [YR2021Q1]", "2021-03-31"}, {"", "2021M02 [2021M02]", "2021-02-28"},
		{"", "2023M01", "2023-01-31"}, {"", "2024m2", "2024-02-29"}, {"", "2023-M11", "2023-11-30"}, {"", "2023M01D05", "2023-01-05"},
		{"", "06/2023", "2023-06-30"}, {"", "1Q2023", "2023-03-31"}, {"", "Q2/2023", "2023-06-30"}, {"", "2023-S1", "2023-06-30"},
		{"", "H2 2023", "2023-12-31"}, {"", "2020-W53", "2021-01-03"}, {"", "2015W01", "2015-01-04"}, {"", "2023年第三季度", "2023-09-30"},
		{"", "2023年半年报", "2023-06-30"}, {"", "2023年报", "2023-12-31"}, {"", "2023年年报", "2023-12-31"},
		{"YYYY Q", "2023 1", "2023-03-31"}, {"YYYY Q", "2023 Q2", "2023-06-30"}, {"'FY'YYYY", "FY2023", "2023-12-31"},
		{"YYYY (Q)", "2023 (3)", "2023-09-30"},
		{"", "2023 1", "-date-layout 'YYYY Q'"}, {"", "FY2023", "-date-layout"}, {"", "2021 [YR2022]", "not a date"},
		{"", "2023M13", "not a date"}, {"", "2023M00", "not a date"}, {"", "2023H3", "not a date"}, {"", "2023-W53", "not a date"},
		{"YYYY Q", "2023 5", "layout"},
	} {
		l, err := ParseLayout(c.layout, Clock{})
		if err != nil {
			t.Fatal(err)
		}
		seconds, err := l.Parse(c.text)
		got := times.Format(seconds)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, c.want) || (err == nil) != isDigit(c.want[0]) {
			t.Errorf("%q by %q: got %s, want %s", c.text, c.layout, got, c.want)
		}
	}
}
