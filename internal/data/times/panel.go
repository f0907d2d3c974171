package times

import (
	"errors"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// SetPanelDates sets the dates of a panel from a text as Dates reads it, or else from the step over
// its range. Without either it changes nothing.
func SetPanelDates(q *protocol.Panel, text string, every protocol.Every) (err error) {
	ranged, listed, joined := q.From.Given || q.To.Given, text != "" || len(q.Dates) > 0, len(q.RowTimes) > 0
	switch {
	case ranged && listed || joined && (ranged || listed):
		return errors.New("give only one of a range (from, to), dates and rows")
	case text != "":
		q.Dates, err = Dates(text, every)
	case every == 0:
	case !q.From.Given || !q.To.Given:
		return errors.New("every requires from and to, or a range in dates")
	default:
		q.Dates, err = every.Ends(q.From.Seconds, q.To.Seconds)
		q.From, q.To = protocol.Instant{}, protocol.Instant{}
	}
	return err
}
