package dataset

import (
	"errors"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/internal/base/daytext"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// DelistingDateColumn is the canonical column, and the attribute of a mapping, with the day from
// which a subject has the status delisted.
const DelistingDateColumn = "delisting_date"

// NotDelisted is the day in Record.Delisted of a row whose delisting date is empty.
const NotDelisted = protocol.MaxTime

// Databases that avoid NULL write these days, or days beyond them, for a stock that still trades.
const (
	earlyPlaceholder = -2208988800  // 1900-01-01
	latePlaceholder  = 253370764800 // 9999-01-01
)

var errDelistingDate = errors.New("expected an unambiguous day, such as 2009-10-30; specify the layout of all the file's dates with -date-layout")

// Delisting returns the dated version that makes a subject delisted from a day on.
func Delisting(subject string, day int64) protocol.SubjectUpdate {
	return protocol.SubjectUpdate{Subject: protocol.Subject{Key: subject, Status: protocol.StatusDelisted},
		Set: protocol.FieldStatus, Effective: protocol.At(day)}
}

// delistingDate reads the day from which the subject of the current row is delisted.
func (a *assembler) delistingDate(text string) error {
	a.delisted = protocol.At(NotDelisted)
	if text = wholeText(text); text == "" || a.numbers.IsMissing(text) || colkind.Pattern("no-date").MatchString(text) {
		return nil
	}
	day, ok := a.dayByLayout(text)
	if !ok {
		day, ok = daytext.Parse(text)
	}
	switch {
	case strings.HasPrefix(text, "0001-01-01"):
	case !ok:
		return errDelistingDate
	case day != 0 && day > earlyPlaceholder && day < latePlaceholder:
		a.delisted.Seconds = day
	}
	return nil
}

// dayByLayout reads a day by the layout that the user has given for the file's dates.
func (a *assembler) dayByLayout(text string) (day int64, ok bool) {
	if !a.layout.NamesDays() || colkind.IsYear(text) {
		return 0, false
	}
	day, err := a.layout.FirstDay(cells.Text, text)
	return day, err == nil
}

// finishDelisting reconciles the delisting date of the current row with its other attributes. A
// stock that was listed again after that date is not delisted. An undated status delisted describes
// today, and must not remove the stock from the screens of the days on which it traded.
func (a *assembler) finishDelisting() {
	if !a.delisted.Given || a.delisted.Seconds == NotDelisted {
		return
	}
	if listed, ok := daytext.Parse(a.update.ListingDate); ok && listed > a.delisted.Seconds {
		a.delisted.Seconds = NotDelisted
	} else if !a.update.Effective.Given && strings.EqualFold(a.update.Status, protocol.StatusDelisted) {
		a.update.Status = protocol.DefaultStatus
	}
}
