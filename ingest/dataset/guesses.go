package dataset

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
)

// The kinds of guesses.
const (
	guessZone = iota
	guessLocalDay
	guessNotDaily
	guessUTCMidnight
	guessFlags
	guessDecimal
	guessPoint
	guessListing
	guessKinds
)

// Guesses has a warning for each kind of cell that was read in the likeliest of several ways, which
// quotes the first such cell; "" where there was none. Those of a record do not change.
type Guesses [guessKinds]string

// Add adds the kinds that g lacks. other may be nil.
func (g *Guesses) Add(other *Guesses) {
	for kind := 0; other != nil && kind < len(g); kind++ {
		g[kind] = cmp.Or(g[kind], other[kind])
	}
}

var guessTexts = Guesses{
	guessLocalDay: "times such as %.60q fall on another day in UTC, and count for that day; to use local days, import into a table " +
		"with a market zone (-create -market-zone ZONE, or catalog set -market-zone)",
	guessNotDaily: "report dates such as %.60q fall on another day in UTC than in the market zone, and only a daily table converts them; " +
		"use -cadence day, or give dates without a time",
	guessUTCMidnight: "the report date %.60q is read as that day, although other rows have times in UTC, and as a time it is on the day " +
		"before in the market zone; write it with the market's offset, or as a date without a time",

	guessZone:    "times without a zone, such as %.60q, are read as UTC; specify their zone with -time-zone",
	guessFlags:   "letters after a number, as in %.60q, are dropped as observation flags; if they are a unit, convert the values, else add -suffix flags",
	guessDecimal: "the decimal separator is taken from %.60q in an ignored column; specify it with -decimal",
	guessPoint:   "%.60q in an ignored column suggests another decimal separator than the values are read with; specify it with -decimal",

	guessListing: "listing dates such as %.60q are ambiguous or no day, so listing_date is missing for them in expressions; write them " +
		"as 2009-10-30, or specify the layout of all the file's dates with -date-layout",
}

// guess records a cell, unless it is not the first of its kind.
func (a *assembler) guess(kind int, cell string) {
	if a.guesses == nil || a.guesses[kind] == "" {
		var more Guesses
		more[kind] = fmt.Sprintf(guessTexts[kind], cell)
		more.Add(a.guesses)
		a.guesses = &more
	}
}

// readDate reads a date, as UTC if it has no zone and the format allows that.
func (a *assembler) readDate(layout *cells.Layout, t cells.Type, content string) (cells.Date, error) {
	date, err := a.dates.read(layout, t, content)
	if err == nil || !a.assumeUTC || !errors.Is(err, cells.ErrNoZone) {
		return date, err
	}
	a.guess(guessZone, content)
	inUTC := *layout
	inUTC.Zone = time.UTC
	return inUTC.Date(t, content)
}

// readTime reads the time from which attributes count. With a market zone, that is its day there.
func (a *assembler) readTime(layout *cells.Layout, t cells.Type, content string) (int64, error) {
	date, err := a.readDate(layout, t, content)
	if date.Kind == cells.Moment && a.dates.Zone.Given() {
		return a.dates.Zone.Day(date.Seconds), err
	}
	return date.Seconds, err
}

// currentGuesses returns the guesses so far.
func (a *assembler) currentGuesses() *Guesses {
	if a.numbers.Flagged != "" {
		a.guess(guessFlags, a.numbers.Flagged)
	}
	return a.guesses
}
