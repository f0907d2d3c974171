package protocol

// FeatureStaleness is the HELLO feature of clients that accept the field Stale in Welcome, Pong and
// WatchEvent.
const FeatureStaleness = "staleness"

// Staleness says that data may be out of date (docs/reference/watches.md#delayed-data). The zero
// value means that the data is up to date.
type Staleness struct {
	// Code is NoticeNodeBehind, NoticeFeedStopped, NoticeDataLate, StaleWatchDelayed or
	// StaleDisconnected. Later versions may add codes.
	Code string `wire:"code"`
	// Since is the time from which changes may be missing, in Unix seconds.
	Since int64 `wire:"since"`
	// Message is one sentence. It may quote the names of a feed and a table.
	Message string `wire:"message"`
}

// These are the codes of Staleness that are not also codes of notices.
const (
	// StaleWatchDelayed means that the node is late in evaluating the watch.
	StaleWatchDelayed = "watch_delayed"
	// StaleDisconnected means that the client or its gateway has lost its connection to the node.
	StaleDisconnected = "disconnected"
)

// IsStale reports whether the data may be out of date.
func (s Staleness) IsStale() bool { return s.Code != "" }

// Pong is the response to PING. If no field is set, it has the same encoding as Empty.
type Pong struct {
	// Stale is set by a node that is behind, and by a gateway that has no up-to-date node.
	Stale Staleness `wire:"stale,feature=staleness"`
	// Delayed is set by a node while a feed has stopped or a table is late. FEEDS has the details.
	Delayed bool `wire:"delayed,feature=calendars"`
}

var pongLayout = layoutOfReply[Pong]()

// AppendTo appends the message.
func (p *Pong) AppendTo(dst []byte) []byte {
	if *p == (Pong{}) {
		return Empty{}.AppendTo(dst)
	}
	return pongLayout.appendTo(dst, p)
}

// Decode reads the message, which owns what it holds.
func (p *Pong) Decode(payload []byte) error { return pongLayout.decodeMessage(payload, p) }
