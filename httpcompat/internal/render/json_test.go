package render

import (
	"encoding/json"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
)

// FuzzNumber compares the text of numbers with encoding/json.
func FuzzNumber(f *testing.F) {
	for _, v := range []float64{0, math.Copysign(0, -1), 1, -1.5, 1e21, 1e-7, 1e-6, 123456789012345680, math.MaxFloat64, 5e-324} {
		f.Add(v)
	}
	f.Fuzz(func(t *testing.T, v float64) {
		want, err := json.Marshal(v)
		if err != nil {
			return // NaN and infinities are never stored
		}
		if got := AppendNumber(nil, v); string(got) != string(want) {
			t.Errorf("%s, encoding/json prints %s", got, want)
		}
	})
}

// Random bits are almost never a short decimal, so this test draws decimals of each length, and
// their neighbours.
func TestShortDecimalsPrintAsInEncodingJSON(t *testing.T) {
	rnd := rand.New(rand.NewPCG(1, 2))
	for digits := 1; digits <= 17; digits++ {
		limit := int64(math.Pow10(digits))
		for decimals := range 7 {
			integers := []int64{limit - 1, limit, limit + 1}
			for range 200 {
				integers = append(integers, rnd.Int64N(limit))
			}
			for _, n := range integers {
				v := float64(n) / math.Pow10(decimals)
				for _, f := range []float64{v, -v, math.Nextafter(v, 0), math.Nextafter(v, math.Inf(1))} {
					checkNumber(t, f)
				}
			}
		}
	}
}

// The exponents reach beyond both ends of appendFixedPoint. Mantissas with few bits lie exactly
// between two decimals.
func TestNumbersOfEachMagnitudePrintAsInEncodingJSON(t *testing.T) {
	rnd := rand.New(rand.NewPCG(3, 4))
	for exponent := -12; exponent <= 56; exponent++ {
		for i := range 1_060 {
			fraction := float64(rnd.Uint64()>>12>>(i%53)<<(i%53)) / (1 << 52)
			f := math.Ldexp(1+fraction, exponent)
			checkNumber(t, f)
			checkNumber(t, -math.Nextafter(f, 0))
		}
	}
}

func checkNumber(t *testing.T, f float64) {
	want, err := json.Marshal(f)
	if got := AppendNumber([]byte("10"), f); err != nil || string(got) != "10"+string(want) {
		t.Fatalf("got %s after 10, encoding/json prints %s, %v", got, want, err)
	}
}

// FuzzText compares the text of strings with encoding/json.
func FuzzText(f *testing.F) {
	for _, s := range []string{"", "a", "中文", "\xff\xfe", "\u2028<&>\"\\\n\x00", "😀"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		var want strings.Builder
		e := json.NewEncoder(&want)
		e.SetEscapeHTML(false)
		if err := e.Encode(s); err != nil {
			t.Fatal(err)
		}
		if got := string(AppendText(nil, s)) + "\n"; got != want.String() {
			t.Errorf("%s, encoding/json prints %s", got, want.String())
		}
	})
}
