package keycode_test

import (
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/base/keycode"
)

func TestOnlyTheNumericCodeGainsOrLosesZeros(t *testing.T) {
	for short, padded := range map[string]string{
		"931": "000931", "sz:931": "sz:000931", "931.SZ": "000931.SZ", "0": "000000", "33:1234567": "33:1234567", "0A": "0A", "A01": "A01", "": "",
	} {
		if got := keycode.Pad(short, 6); got != padded {
			t.Errorf("%q is padded to %q", short, got)
		}
		if got := keycode.Unpad(padded); got != short {
			t.Errorf("%q is unpadded to %q", padded, got)
		}
	}
}
