package protocol

// MaxShardData is the maximum length of ShardCall.Data. A call of that length still fits into the
// smallest frame that a node must accept.
const MaxShardData = MaxBackupPart

var (
	shardCallLayout  = layoutOf[ShardCall]()
	shardReplyLayout = layoutOfReply[ShardReply]()
)

// ShardCall is a request from the node that coordinates a query of a split table to a node of
// another shard. Only nodes send it. The calls of one session carry a stream of bytes to the shard,
// and their responses carry a stream back.
type ShardCall struct {
	// Session is a random ID that the caller chooses.
	Session uint64 `wire:"session"`
	// Sequence numbers the calls of the session. Call 0 opens the session.
	Sequence uint32 `wire:"sequence"`
	// End abandons the session.
	End bool `wire:"end"`
	// Data is the next part of the stream. After decoding, it points into the payload.
	Data []byte `wire:"data"`
	// Proof is set in the first call, and shows that the caller knows the cluster's secret.
	Proof []byte `wire:"proof"`
}

// ShardState says how a session continues after a ShardReply.
type ShardState uint8

// These are the states of a session.
const (
	// ShardDone means that the session has ended.
	ShardDone ShardState = iota
	// ShardWaits means that the shard waits for input, so the next call must have data.
	ShardWaits
	// ShardWorks means that the shard is still working, so the next call must have no data.
	ShardWorks
	// ShardDeclines means that the session has ended, but another node of the shard may succeed.
	// ShardReply.Data gives the reason.
	ShardDeclines
)

// ShardReply is the response to a ShardCall.
type ShardReply struct {
	State ShardState `wire:"state"`
	Data  []byte     `wire:"data"`
}

// AppendTo appends the message.
func (s *ShardCall) AppendTo(dst []byte) []byte { return shardCallLayout.appendTo(dst, s) }

// Decode reads the message.
func (s *ShardCall) Decode(payload []byte) error { return shardCallLayout.decodeMessage(payload, s) }

// AppendTo appends the message.
func (s *ShardReply) AppendTo(dst []byte) []byte { return shardReplyLayout.appendTo(dst, s) }

// Decode reads the message, which owns what it holds.
func (s *ShardReply) Decode(payload []byte) error { return shardReplyLayout.decodeMessage(payload, s) }
