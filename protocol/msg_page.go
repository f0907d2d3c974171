package protocol

import (
	"bytes"
	"cmp"
)

// FeatureCursors is the feature of HELLO for PAGE.
const FeatureCursors = "cursors"

var (
	pageLayout       = layoutOf[Page]()
	pageResultLayout = layoutOfReply[PageResult]()
)

// Page requests one page of a query's result. All pages show the data at the same applied index,
// even if writes arrive in between (docs/guides/applications.md). The query's limit is the length
// of each page.
type Page struct {
	// Op is the operation of the query: SCREEN, GROUPS, SUBJECTS, VALUES or a ranking.
	Op Op `wire:"operation,feature=cursors"`
	// Query is the encoded request of that operation. It must be the same for all pages.
	Query []byte `wire:"query"`
	// Cursor is PageResult.Next of the previous page, or empty for the first page.
	Cursor string `wire:"cursor"`

	// EndUser names the end user who owns the cursor. The name is scoped to the user who sends the
	// request. If it is empty, that user owns the cursor.
	EndUser string `wire:"end_user,feature=end_users"`
	// MaxCursors is the number of cursors that the node keeps for EndUser. 0 means 1.
	MaxCursors int `wire:"max_cursors,feature=end_users"`
}

// hasPages reports whether the results of an operation can be requested in pages.
func hasPages(op Op) bool {
	switch op {
	case OpScreen, OpGroups, OpSnapshot, OpSelectSnapshot, OpSelectPeriod, OpSubjects, OpValues:
		return true
	}
	return false
}

// Open decodes a copy of the query. It returns an error if the operation does not support pages.
func (p *Page) Open() (Message, error) {
	if hasPages(p.Op) {
		m := p.Op.Operation().Request()
		return m, m.Decode(bytes.Clone(p.Query))
	}
	return nil, Errorf(CodeBadRequest,
		"cursor: %s has no pages; screens, groups, rankings, subjects and values have", p.Op)
}

// AppendTo appends the message.
func (p *Page) AppendTo(dst []byte) []byte { return pageLayout.appendTo(dst, p) }

// Decode reads the message, which borrows from payload.
func (p *Page) Decode(payload []byte) error { return pageLayout.decodeMessage(payload, p) }

// PageResult is the response to Page.
type PageResult struct {
	Applied uint64
	// Stale says why and since when the data may be out of date. The SDK sets it from the header of
	// the response.
	Stale Staleness
	// Result is the encoded response of the query's operation.
	Result []byte `wire:"result"`
	// Next is the cursor of the next page, or empty if this page is the last.
	Next string `wire:"next"`
	// Op is OpScreen if Result is a ScreenResult, and otherwise 0. It tells a gateway that Result
	// may need a downgrade for the client.
	Op Op `wire:"operation,feature=screen_details"`
	// RenamedIn is the query's operation if Result has the field Renamed, and otherwise 0. It has
	// the same purpose as Op.
	RenamedIn Op `wire:"renamed_in,feature=former_keys"`
	// LeftOutIn is the query's operation if Result is of a type with the field LeftOut, and
	// otherwise 0. It has the same purpose as Op.
	LeftOutIn Op `wire:"left_out_in,feature=release_0_8"`
}

// innerOp returns the operation of Result if that may need a downgrade, and otherwise 0.
func (p *PageResult) innerOp() Op { return cmp.Or(p.Op, p.RenamedIn, p.LeftOutIn) }

// AppendTo appends the message.
func (p *PageResult) AppendTo(dst []byte) []byte { return pageResultLayout.appendTo(dst, p) }

// Decode reads the message, which owns what it holds.
func (p *PageResult) Decode(payload []byte) error { return pageResultLayout.decodeMessage(payload, p) }

// unwrapPage returns the query inside a Page. It returns any other message, or a Page with an
// invalid query, unchanged.
func unwrapPage(m Message) Message {
	if p, ok := m.(*Page); ok {
		if query, err := p.Open(); err == nil {
			return query
		}
	}
	return m
}
