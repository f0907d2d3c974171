package delays

import (
	"cmp"

	"github.com/kamaitachi/kamaitachi/internal/data/tableref"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// ForUser is Judge with a message that the user of the request may see. The message names only the
// request's own table and its feed, since a formula may read tables that the user may not.
func (b *Board) ForUser(request protocol.Message) protocol.Staleness {
	request = b.resolved(asScreen(request))
	s := b.Judge(request)
	if !s.IsStale() {
		return s
	}
	if ref, ok := tableOf(request); ok {
		if own := tableref.Find(b.tables, cmp.Or(ref, "1")); own != nil && b.verdicts[own.Name] == s {
			return s
		}
	}
	s.Message = "the subjects, or another table that the query reads, may lack recent changes; kamaitachi status shows why"
	return s
}

// asScreen returns the query of a page. It turns any request that still names a saved screen into a
// screen with the same horizon, which the board can resolve.
func asScreen(request protocol.Message) protocol.Message {
	if page, ok := request.(*protocol.Page); ok {
		if query, err := page.Open(); err == nil {
			request = query
		}
	}
	q, ok := request.(protocol.Screening)
	if !ok || q.Question().Saved == "" {
		return request
	}
	screen := *q.Question()
	screen.At = Horizon(request)
	return &screen
}
