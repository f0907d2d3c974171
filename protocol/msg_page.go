package protocol

import "bytes"

// FeatureCursors is the feature of HELLO for PAGE.
const FeatureCursors = "cursors"

var (
	pageLayout       = layoutOf[Page]()
	pageResultLayout = layoutOfReply[PageResult]()
)

// Page requests a page of a result whose pages all show one applied index
// (docs/guides/applications.md). The query's limit is the length of each page.
type Page struct {
	Op     Op     `wire:"operation,feature=cursors"` // SCREEN, GROUPS, a ranking, SUBJECTS or VALUES
	Query  []byte `wire:"query"`                     // the request of that operation, the same for all pages
	Cursor string `wire:"cursor"`                    // Next of the previous page; "" = the first one

	// EndUser owns the cursor, among the end users of the request's user; "" = that user does.
	EndUser string `wire:"end_user,feature=end_users"`
	// MaxCursors is how many cursors the node keeps for EndUser; 0 = 1.
	MaxCursors int `wire:"max_cursors,feature=end_users"`
}

// Open decodes the query from a copy, and returns an error if it has no pages.
func (p *Page) Open() (Message, error) {
	switch p.Op {
	case OpScreen, OpGroups, OpSnapshot, OpSelectSnapshot, OpSelectPeriod, OpSubjects, OpValues:
		m := p.Op.Operation().Request()
		return m, m.Decode(bytes.Clone(p.Query))
	}
	return nil, Errorf(CodeBadRequest, "cursor: %s has no pages; screens, groups, rankings, subjects and values have", p.Op)
}

// AppendTo appends the message.
func (p *Page) AppendTo(dst []byte) []byte { return pageLayout.appendTo(dst, p) }

// Decode reads the message, which borrows from payload.
func (p *Page) Decode(payload []byte) error { return pageLayout.decodeMessage(payload, p) }

// PageResult is the response to Page.
type PageResult struct {
	Applied uint64
	Result  []byte `wire:"result"` // the response of the query's operation
	Next    string `wire:"next"`   // "" = this page is the last
	// Op is OpScreen if Result is a ScreenResult, whose fields depend on the client's features.
	// Otherwise it is 0.
	Op Op `wire:"operation,feature=screen_details"`
}

// AppendTo appends the message.
func (p *PageResult) AppendTo(dst []byte) []byte { return pageResultLayout.appendTo(dst, p) }

// Decode reads the message, which owns what it holds.
func (p *PageResult) Decode(payload []byte) error { return pageResultLayout.decodeMessage(payload, p) }

// unpaged returns the query of a Page, and any other message as it is.
func unpaged(m Message) Message {
	if p, ok := m.(*Page); ok {
		if query, err := p.Open(); err == nil {
			return query
		}
	}
	return m
}
