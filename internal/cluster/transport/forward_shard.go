package transport

import "github.com/kamaitachi/kamaitachi/protocol"

// SendShard encodes a request to another shard into a.Payload, reusing its memory, and queues it.
// It returns false, and queues nothing, if no node can take the request immediately.
func (f *Forwarder) SendShard(a *AsyncCall, q *protocol.ShardCall) (sent bool) {
	a.Op = protocol.OpShard
	a.Payload = q.AppendTo(a.Payload[:0])
	a.req = request{op: a.Op, needs: a.Op.RequestFeatures(q), raw: &a.RawRequest, reply: &a.Reply}
	return f.sendNow(a)
}
