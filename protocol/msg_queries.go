package protocol

// FeatureCancel is the HELLO feature for the operations ABORT, QUERIES and CANCEL.
const FeatureCancel = "cancel"

var (
	abortLayout       = layoutOf[Abort]()
	cancelLayout      = layoutOf[Cancel]()
	longQueriesLayout = layoutOfReply[LongQueries]()
)

// Abort tells the node that the client no longer waits for a read on the same connection. The read
// still gets a response. The client must not use the read's ID again on that connection.
type Abort struct {
	// ID is the request ID of the read. An unknown ID is not an error.
	ID uint64 `wire:"id,feature=cancel"`
}

// AppendTo appends the message.
func (a *Abort) AppendTo(dst []byte) []byte { return abortLayout.appendTo(dst, a) }

// Decode reads the message.
func (a *Abort) Decode(payload []byte) error { return abortLayout.decodeMessage(payload, a) }

// Cancel stops a long query of any user. The response lists that query, or is empty if the query is
// not running.
type Cancel struct {
	// ID is the ID of a LongQuery.
	ID string `wire:"id,feature=cancel"`
}

// AppendTo appends the message.
func (c *Cancel) AppendTo(dst []byte) []byte { return cancelLayout.appendTo(dst, c) }

// Decode reads the message, which borrows from the payload.
func (c *Cancel) Decode(payload []byte) error { return cancelLayout.decodeMessage(payload, c) }

// LongQueries is the response to QUERIES and CANCEL. It lists the oldest query first.
type LongQueries struct {
	// Applied comes from the header of the response.
	Applied uint64
	Queries []LongQuery `wire:"queries,max=MaxRequests"`
}

// LongQuery describes a query in progress that has run long enough to take turns with other long
// queries.
type LongQuery struct {
	ID string `wire:"id"`
	// Node is the address of the node that runs the query, as host:port.
	Node string `wire:"node"`
	// Operation is the name of the operation. It is SHARD for a part of another node's query.
	Operation string `wire:"operation"`
	Table     string `wire:"table"`
	// Query is a summary of the request for people.
	Query string `wire:"query"`
	// User is empty if the user is not known.
	User string `wire:"user"`
	// Client is the client's address as host:port, or empty if it is not known.
	Client string `wire:"client"`
	// Age is the time since the query began, in microseconds.
	Age uint64 `wire:"age"`
	// Bytes is the size of the query's working memory. It is 0 if the node has no memory limit.
	Bytes uint64 `wire:"bytes"`
	// Waiting is true while the query waits for its turn or for another node.
	Waiting bool `wire:"waiting"`
}

// AppendTo appends the message.
func (l *LongQueries) AppendTo(dst []byte) []byte { return longQueriesLayout.appendTo(dst, l) }

// Decode reads the message, which owns what it holds.
func (l *LongQueries) Decode(payload []byte) error {
	return longQueriesLayout.decodeMessage(payload, l)
}
