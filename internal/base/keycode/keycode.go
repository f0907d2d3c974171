// Package keycode finds the numeric code in a subject key such as 931, sz:931 or 931.SZ.
// Spreadsheets and data frames drop the leading zeros of such codes.
package keycode

import "strings"

// Bounds returns the bounds of the numeric code in a key. They are equal if there is none.
func Bounds(key string) (from, to int) {
	from = strings.LastIndexByte(key, ':') + 1
	to = from
	for to < len(key) && key[to] >= '0' && key[to] <= '9' {
		to++
	}
	if to < len(key) && key[to] != '.' {
		return from, from
	}
	return from, to
}

// Pad returns a key whose numeric code has at least width digits.
func Pad(key string, width int) string {
	from, to := Bounds(key)
	if from == to || to-from >= width {
		return key
	}
	return key[:from] + strings.Repeat("0", width-(to-from)) + key[from:]
}

// Unpad returns a key without the leading zeros of its numeric code.
func Unpad(key string) string {
	from, to := Bounds(key)
	first := from
	for first < to-1 && key[first] == '0' {
		first++
	}
	return key[:from] + key[first:]
}
