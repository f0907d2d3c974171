package httpcompat

import (
	"context"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
	"github.com/kamaitachi/kamaitachi/internal/data/dataframe"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// FeedsBackend is a backend that lists feeds. With any other, GET /api/v1/feeds fails as
// unsupported.
type FeedsBackend interface {
	Feeds(ctx context.Context, l *protocol.FeedList) error
}

// feeds is GET /api/v1/feeds.
func (e *exchange) feeds() error {
	var l protocol.FeedList
	if err := e.fetch(protocol.OpFeeds, protocol.Empty{}, &l); err != nil {
		return err
	}
	if !e.rows(func() *dataframe.Frame { return dataframe.OfFeeds(&l) }) {
		e.out = render.AppendFeeds(e.out, &l)
	}
	return nil
}
