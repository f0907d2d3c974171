package cells

import (
	"math"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
)

// checkDecimal fails if decimal reads a text in another way than strconv.ParseFloat does.
func checkDecimal(t *testing.T, text string) (ok bool) {
	t.Helper()
	got, ok := decimal(text)
	want, err := strconv.ParseFloat(text, 64)
	if ok && (err != nil || math.Float64bits(got) != math.Float64bits(want)) {
		t.Fatalf("%q: %v, ParseFloat has %v, %v", text, got, want, err)
	}
	return ok
}

// TestDecimalIsParseFloat holds that the quick reader of plain numbers rounds as ParseFloat does:
// in random numbers of all lengths, and in those that lie half way between two floats.
func TestDecimalIsParseFloat(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 300_000 {
		digits := strconv.FormatUint(r.Uint64()>>r.IntN(64), 10)
		point := r.IntN(len(digits) + 1)
		text := digits[:point] + "." + digits[point:]
		if r.IntN(2) == 0 {
			text = "-" + text
		}
		if ok := checkDecimal(t, text); ok != (len(digits) <= maxDigits) {
			t.Fatalf("%q is read: %v", text, ok)
		}
	}
	for range 100_000 {
		half := (uint64(1)<<53 + r.Uint64N(1<<53)) | 1 // of 54 bits: between two floats of 53
		text := strconv.FormatUint(half*5, 10)         // half / 2 = half * 5 / 10
		checkDecimal(t, text[:len(text)-1]+"."+text[len(text)-1:])
		checkDecimal(t, strconv.FormatUint(half, 10))
	}
	for _, text := range []string{"0", "-0", "0.0", "-0.000", ".5", "5.", "00012", "9999999999999999999", "0.0000000000000000001", "18446744073709551615",
		"9007199254740993", "9007199254740992.5", "1234567890123456789", "123.45678901234567"} {
		if ok := checkDecimal(t, text); !ok && len(text) <= maxDigits {
			t.Errorf("%q is not read", text)
		}
	}
	for _, text := range []string{"", "-", ".", "-.", "+1", "1e5", "1.2.3", "1,5", "0x10", "1_000", "inf", "1 ", "12345678x", "١٢", "--1", "1-", strings.Repeat("1", 20)} {
		if checkDecimal(t, text) {
			t.Errorf("%q is read", text)
		}
	}
}

func FuzzDecimal(f *testing.F) {
	for _, seed := range []string{"20404962.461552314", "-1.5", "99999999.99999999"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) { checkDecimal(t, text) })
}

func BenchmarkDecimal(b *testing.B) {
	texts := []string{"101676468.29998569", "16353133.691039907", "0.25", "-12", "25832070.919284046"}
	for name, read := range map[string]func(string) (float64, bool){"decimal": decimal, "ParseFloat": func(text string) (float64, bool) {
		v, err := strconv.ParseFloat(text, 64)
		return v, err == nil
	}} {
		b.Run(name, func(b *testing.B) {
			for i := 0; b.Loop(); i++ {
				if _, ok := read(texts[i%len(texts)]); !ok {
					b.Fatal("it is not read")
				}
			}
		})
	}
}
