package httpcompat

import (
	"errors"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/decode"
	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
	"github.com/kamaitachi/kamaitachi/internal/data/dataframe"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// legacyTables are the tables that a search without a table reads, as on the legacy server. The
// empty name stands for table 1.
var legacyTables = []string{"", "2", "3"}

// serveSearch is POST /data/v1/search. The rows of several tables follow each other, and the offset
// and the limit apply to all of them together.
func serveSearch(r *request) (res response, err error) {
	if err := r.decodeQuery(); err != nil {
		return response{}, err
	}
	asked, bounds := *r.result.query.(*protocol.Search), *r.decoder.Bounds()
	tables := legacyTables
	if asked.Table != "" {
		tables = []string{asked.Table}
	}
	found := &searchResult{}
	var skipped error
	for _, table := range tables {
		q := asked
		q.Table, q.Offset = table, max(asked.Offset-found.total, 0)
		isFull := asked.Limit != protocol.All && found.rows == asked.Limit
		if asked.Limit != protocol.All {
			q.Limit = max(asked.Limit-found.rows, 1) // A full page still needs the table's count.
		}
		// Each table converts the times of the request in its own way.
		*r.decoder.Bounds(), r.result.adapted = bounds, adaptation{}
		part, err := searchTable(r, &q)
		if len(tables) > 1 && (errors.Is(err, protocol.ErrForbidden) || errors.Is(err, protocol.ErrNotFound)) {
			// The table was deleted, or is not among those of a restricted user.
			if skipped == nil {
				skipped = err
			}
			continue
		}
		if err != nil {
			return response{}, err
		}
		found.add(part, isFull)
	}
	switch {
	case len(found.parts) == 0:
		return response{}, skipped
	case len(found.parts) > 1 && r.form != formJSON:
		return response{}, decode.FieldError("tableId", "required in this format, because several tables with their own columns have rows")
	}
	r.fetched = found.parts[0].query
	return response{content: found, applied: protocol.Some(found.parts[0].Applied)}, nil
}

// searchTable searches one table.
func searchTable(r *request, q *protocol.Search) (*searchPart, error) {
	part := &searchPart{query: q}
	if _, err := r.fetch(protocol.OpSearch, q, &part.Result); err != nil {
		return nil, err
	}
	part.labels.KeyZone = r.result.adapted.keyZone()
	return part, nil
}

// searchPart is the result of a search in one table.
type searchPart struct {
	protocol.Result
	query  *protocol.Search
	labels render.Labels
}

// searchResult is the content of the response to a search.
type searchResult struct {
	// parts holds the results that have rows on the page. If none has, it holds the first result.
	parts []*searchPart
	// rows counts the rows on the page, and total those before paging.
	rows, total int
}

// add adds the result of the next table. If the page is full, the result only counts.
func (s *searchResult) add(part *searchPart, isFull bool) {
	s.total += part.Total
	if isFull || len(part.Groups) == 0 && len(s.parts) > 0 {
		return
	}
	if s.rows == 0 {
		s.parts = nil
	}
	s.parts, s.rows = append(s.parts, part), s.rows+len(part.Groups)
}

func (s *searchResult) appendJSON(dst []byte) []byte {
	dst = append(dst, `{"rows":[`...)
	start := len(dst)
	for _, part := range s.parts {
		for g := range part.Groups {
			if len(dst) > start {
				dst = append(dst, ',')
			}
			dst = render.AppendRow(dst, &part.Result, &part.labels, g)
		}
	}
	dst = append(render.AppendInteger(dst, `],"count":`, int64(s.total)), '}')
	return render.AppendRenamed(dst, s.renamed())
}

// renamed returns the former keys that have found rows on the page, in any table.
func (s *searchResult) renamed() (all []protocol.Renamed) {
	for _, part := range s.parts {
		all = append(all, part.Renamed...)
	}
	slices.SortFunc(all, func(a, b protocol.Renamed) int { return strings.Compare(a.From, b.From) })
	return slices.Compact(all)
}

func (s *searchResult) frame() *dataframe.Frame {
	return dataframe.OfResult(&s.parts[0].Result, nil, true)
}
