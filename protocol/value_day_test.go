package protocol

import (
	"testing"
	"time"
)

func TestDaysPrintAsInPackageTime(t *testing.T) {
	for _, year := range []int{-1, 0, 9, 99, 999, 1900, 1969, 2000, 2024, 9999, 10000} {
		for at := time.Date(year, 1, 1, 0, 0, 0, 0, time.UTC); at.Year() == year; at = at.Add(23 * time.Hour) {
			if got, want := string(AppendDay([]byte("x"), at.Unix())), "x"+at.Format(time.DateOnly); got != want {
				t.Fatalf("got %s, want %s", got, want)
			}
		}
	}
}
