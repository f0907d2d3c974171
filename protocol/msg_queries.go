package protocol

// FeatureCancel is the feature of ABORT, QUERIES and CANCEL.
const FeatureCancel = "cancel"

var (
	abortLayout       = layoutOf[Abort]()
	cancelLayout      = layoutOf[Cancel]()
	longQueriesLayout = layoutOfReply[LongQueries]()
)

// Abort says that the client no longer waits for a read of the same connection. The read still gets
// a response. Its ID must not be used again on that connection; an unknown one is not an error.
type Abort struct {
	ID uint64 `wire:"id,feature=cancel"` // of the request
}

// AppendTo appends the message.
func (a *Abort) AppendTo(dst []byte) []byte { return abortLayout.appendTo(dst, a) }

// Decode reads the message.
func (a *Abort) Decode(payload []byte) error { return abortLayout.decodeMessage(payload, a) }

// Cancel ends a long query of any user. The response lists it, or is empty if it is not running.
type Cancel struct {
	ID string `wire:"id,feature=cancel"` // of a LongQuery
}

// AppendTo appends the message.
func (c *Cancel) AppendTo(dst []byte) []byte { return cancelLayout.appendTo(dst, c) }

// Decode reads the message, which borrows from the payload.
func (c *Cancel) Decode(payload []byte) error { return cancelLayout.decodeMessage(payload, c) }

// LongQueries is the response of QUERIES and CANCEL, oldest first.
type LongQueries struct {
	Applied uint64      // from the header of the response
	Queries []LongQuery `wire:"queries,max=MaxRequests"`
}

// LongQuery is a query in progress that takes turns with other long ones.
type LongQuery struct {
	ID        string `wire:"id"`
	Node      string `wire:"node"`      // host:port
	Operation string `wire:"operation"` // SHARD for a part of another node's query
	Table     string `wire:"table"`
	Query     string `wire:"query"`   // a summary for people
	User      string `wire:"user"`    // "" = not known
	Client    string `wire:"client"`  // host:port; "" = not known
	Age       uint64 `wire:"age"`     // microseconds
	Bytes     uint64 `wire:"bytes"`   // of working memory; 0 without a memory limit
	Waiting   bool   `wire:"waiting"` // for its turn or for another node
}

// AppendTo appends the message.
func (l *LongQueries) AppendTo(dst []byte) []byte { return longQueriesLayout.appendTo(dst, l) }

// Decode reads the message, which owns what it holds.
func (l *LongQueries) Decode(payload []byte) error {
	return longQueriesLayout.decodeMessage(payload, l)
}
