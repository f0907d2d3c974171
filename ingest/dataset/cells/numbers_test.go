package cells

import (
	"errors"
	"math"
	"strconv"
	"strings"
	"testing"
)

func TestNumbers(t *testing.T) {
	comma, german := Numbers{Decimal: ','}, Numbers{Thousands: '.'}
	english, french := Numbers{Thousands: ','}, Numbers{Decimal: ',', Thousands: ' '}
	fraction, percent := Numbers{Percent: PercentFraction}, Numbers{Percent: PercentNumber}
	sentinel := Numbers{Decimal: ',', Missing: []string{"-200", "x"}}
	for _, c := range []struct {
		by   Numbers
		text string
		want float64
	}{
		{Numbers{}, "1.234", 1.234}, {Numbers{}, "-2e3", -2000}, {Numbers{}, "\u22121.5", -1.5}, {Numbers{Foreign: true}, "0.123", 0.123},
		{Numbers{Foreign: true}, "1.5", 1.5}, {Numbers{Decimal: '.', Foreign: true}, "1.234", 1.234},
		{comma, "1,5", 1.5}, {comma, "-1234,5", -1234.5}, {comma, "7", 7}, {german, "1.234", 1234}, {german, "1.234.567,8", 1234567.8},
		{english, "1,234,567.8", 1234567.8}, {english, "12", 12}, {french, "1 234,5", 1234.5}, {french, "1\u202f234\u00a0567,5", 1234567.5},
		{Numbers{Thousands: '\''}, "1'234’567.5", 1234567.5},
		{fraction, "12.5%", 0.125}, {percent, "12.5 %", 12.5}, {fraction, "7％", 0.07},
		{Numbers{}, "1.2亿", 120_000_000}, {Numbers{}, "3456.7万", 34_567_000}, {Numbers{}, "-2.5万亿", -2.5e12}, {english, "3,456.7万", 34_567_000},
		{Numbers{}, "3.456万", 34_560},
		{sentinel, "-200", math.NaN()}, {sentinel, "-200,0", math.NaN()}, {sentinel, "x", math.NaN()}, {sentinel, "-201", -201},
		{Numbers{}, "N/A", math.NaN()}, {Numbers{}, "na", math.NaN()}, {Numbers{}, "NULL", math.NaN()}, {Numbers{}, "None", math.NaN()},
		{Numbers{}, "nan", math.NaN()}, {Numbers{}, "-", math.NaN()}, {Numbers{}, "--", math.NaN()}, {Numbers{}, ".", math.NaN()},
	} {
		if err := c.by.Validate(); err != nil {
			t.Fatal(err)
		}
		if got, err := c.by.Parse(c.text); err != nil || got != c.want && !(got != got && c.want != c.want) {
			t.Errorf("%q by %+v: %v, %v; want %v", c.text, c.by, got, err, c.want)
		}
	}
}

// TestRefusedNumbers holds that what has two meanings is refused, with the options that say which.
func TestRefusedNumbers(t *testing.T) {
	for _, c := range []struct {
		by   Numbers
		text string
		why  error
		says string
	}{
		{Numbers{Foreign: true}, "1.234", ErrTwoNumbers, "-decimal . reads 1.234, -thousands . reads 1234"},
		{Numbers{}, "1,234", ErrNumber, "-thousands , reads 1234, -decimal , reads 1.234"},
		{Numbers{}, "1,5", ErrNumber, "-decimal , reads 1.5"},
		{Numbers{}, "1.234,5", ErrNumber, "-thousands . reads 1234.5"},
		{Numbers{Thousands: ','}, "1,5", ErrNumber, "-decimal , reads 1.5"},
		{Numbers{Decimal: ','}, "1.23", ErrNumber, "-decimal . reads 1.23"},
		{Numbers{}, "12%", ErrPercent, "-percent fraction"},
		{Numbers{}, "see text", ErrNumber, "-missing"}, {Numbers{}, "0x10", ErrNumber, ""}, {Numbers{}, "1_0", ErrNumber, ""},
		{Numbers{}, "1e999", ErrNumberRange, ""}, {Numbers{}, "inf", ErrNotFinite, ""}, {Numbers{}, "万", ErrNumber, ""}, {Numbers{}, "", ErrNumber, ""},
		{Numbers{}, "1e5万", ErrNumber, ""}, {Numbers{Thousands: ','}, ",123", ErrNumber, ""}, {Numbers{Thousands: ','}, "1,,234", ErrNumber, ""},
	} {
		if err := c.by.Validate(); err != nil {
			t.Fatal(err)
		}
		if got, err := c.by.Parse(c.text); !errors.Is(err, c.why) || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%q by %+v: %v, %v; want %v: %s", c.text, c.by, got, err, c.why, c.says)
		}
	}
	if err := (&Numbers{Decimal: ',', Thousands: ','}).Validate(); !errors.Is(err, ErrOption) {
		t.Error(err)
	}
}

// FuzzNumbers compares what is read with a decimal comma and points between thousands with the same
// number as programs write it.
func FuzzNumbers(f *testing.F) {
	f.Add("1.234,5", int64(1234567))
	f.Add("12,5%", int64(-1))
	f.Fuzz(func(t *testing.T, text string, whole int64) {
		for _, by := range []Numbers{{}, {Foreign: true}, {Thousands: '.'}, {Thousands: ' ', Percent: PercentFraction}} {
			if err := by.Validate(); err != nil {
				t.Fatal(err)
			}
			if v, err := by.Parse(text); err == nil && math.IsInf(v, 0) {
				t.Errorf("%q: %v", text, v)
			}
		}
		var b strings.Builder
		digits := strconv.FormatInt(whole, 10)
		for i, c := range digits {
			if left := len(digits) - i; left%3 == 0 && i > 0 && digits[i-1] != '-' {
				b.WriteByte('.')
			}
			b.WriteRune(c)
		}
		by := Numbers{Decimal: ',', Thousands: '.'}
		if v, err := by.Parse(b.String()); err != nil || v != float64(whole) {
			t.Errorf("%s: %v, %v; want %d", b.String(), v, err, whole)
		}
	})
}
