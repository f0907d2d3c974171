package httpcompat

import (
	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
	"github.com/kamaitachi/kamaitachi/internal/data/dataframe"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// serveFeeds is GET /api/v2/feeds.
func serveFeeds(r *request) (response, error) {
	var list protocol.FeedList
	res, err := r.fetch(protocol.OpFeeds, protocol.Empty{}, &list)
	res.content = contentOf(&list, render.AppendFeeds, dataframe.OfFeeds)
	return res, err
}
