package bench

import (
	"fmt"
	"net"

	"github.com/kamaitachi/kamaitachi/bench/internal/native"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Numbered returns a function that makes dialects whose queries list subjects by number, in the
// bytes that the SDK sends once it knows the numbers. Each connection asks for all of them when it
// connects.
func Numbered() func() Dialect {
	return func() Dialect { return &numberedDialect{numbers: map[string]uint32{}} }
}

// numberedDialect is the dialect of the native protocol with subjects by number.
type numberedDialect struct {
	kamaDialect
	epoch   uint64
	numbers map[string]uint32
	packed  protocol.Numbers
}

func (n *numberedDialect) Greet(c net.Conn) error {
	hello := protocol.Hello{MinVersion: protocol.Version, MaxVersion: protocol.Version, Client: "kamaitachi-bench",
		Features: []string{protocol.FeatureNumbers}}
	var w protocol.Welcome
	if err := ask(c, protocol.OpHello, &hello, &w); err != nil {
		return err
	}
	n.epoch = w.Epoch
	for q := (protocol.ListSubjects{Limit: protocol.MaxLimit, Numbered: true}); ; {
		var l protocol.SubjectList
		if err := ask(c, protocol.OpSubjects, &q, &l); err != nil {
			return fmt.Errorf("query the subject numbers: %w", err)
		}
		for i, s := range l.Subjects {
			n.numbers[s.Key] = l.Numbers.At(i)
			q.After = s.Key
		}
		if len(l.Subjects) < protocol.MaxLimit {
			return nil
		}
	}
}

// ask sends a request and decodes the reply.
func ask(c net.Conn, op protocol.Op, request, reply protocol.Message) error {
	frame := protocol.BeginRequest(nil, &protocol.RequestHeader{ID: 1, Op: op})
	payload, err := native.Exchange(c, protocol.FinishFrame(request.AppendTo(frame), 0))
	if err != nil {
		return err
	}
	return reply.Decode(payload)
}

func (n *numberedDialect) AppendRequest(dst []byte, id uint64, q *Query) []byte {
	own := *q
	var view *protocol.View
	var subjects *[]string
	switch q.Op {
	case protocol.OpPeriod:
		view, subjects = &own.Period.View, &own.Period.Subjects
	case protocol.OpRecent:
		view, subjects = &own.Recent.View, &own.Recent.Subjects
	default:
		view, subjects = &own.Snapshot.View, &own.Snapshot.Subjects
	}
	if len(*subjects) > 0 {
		n.packed = protocol.AppendEpoch(n.packed[:0], n.epoch)
		for _, key := range *subjects {
			n.packed = protocol.AppendNumber(n.packed, n.numbers[key])
		}
		view.Numbers, *subjects = n.packed, nil
	}
	return n.kamaDialect.AppendRequest(dst, id, &own)
}
