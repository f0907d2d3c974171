package httpcompat

import (
	"context"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
	"github.com/kamaitachi/kamaitachi/internal/data/dataframe"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// FeedsBackend is a backend that lists feeds. With any other, GET /api/v2/feeds fails as
// unsupported.
type FeedsBackend interface {
	Feeds(ctx context.Context, l *protocol.FeedList) error
}

// serveFeeds is GET /api/v2/feeds.
func serveFeeds(r *request) (response, error) {
	var list protocol.FeedList
	res, err := r.fetch(protocol.OpFeeds, protocol.Empty{}, &list)
	res.content = contentOf(&list, render.AppendFeeds, dataframe.OfFeeds)
	return res, err
}
