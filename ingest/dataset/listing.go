package dataset

import (
	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/internal/base/daytext"
)

// listingDate returns the text to store as a listing date. The attribute is free text, and stays as
// it is written unless only the file's layout makes it a day. If expressions will not be able to
// read it, the import warns.
func (a *assembler) listingDate(text string) string {
	if _, ok := daytext.Parse(text); ok || text == "" || a.numbers.IsMissing(text) || colkind.Pattern("no-date").MatchString(text) {
		return text
	}
	if day, ok := a.dayByLayout(text); ok {
		return cells.Day(day)
	}
	a.guess(guessListing, text)
	return text
}

// ListingWarning returns the warning about listing dates that expressions cannot read; "" = none. g
// may be nil.
func (g *Guesses) ListingWarning() string {
	if g == nil {
		return ""
	}
	return g[guessListing]
}
