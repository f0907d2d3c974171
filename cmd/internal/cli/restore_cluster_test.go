package cli

import (
	"encoding/binary"
	"io"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/vmihailenco/msgpack/v5"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// lossyRelay forwards connections to a node, and loses the response to the first commit of a
// restore, as a master does that fails at that step.
type lossyRelay struct {
	node string
	// step replaces the step of that request: a commit takes effect, and a cancellation does not.
	step int
	// meanwhile runs before the client notices the loss.
	meanwhile func()
	lost      atomic.Bool
}

func (l *lossyRelay) listen(t *testing.T) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	running.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			running.Go(func() { l.serve(conn) })
		}
	})
	t.Cleanup(func() {
		listener.Close()
		running.Wait()
	})
	return listener.Addr().String()
}

// serve relays one request and its response at a time, until either side closes the connection.
func (l *lossyRelay) serve(client net.Conn) {
	defer client.Close()
	node, err := net.Dial("tcp", l.node)
	if err != nil {
		return
	}
	defer node.Close()
	for {
		request := readRelayedFrame(client)
		if request == nil {
			return
		}
		lose := isRestoreCommit(request) && !l.lost.Swap(true)
		if lose {
			request = withRestoreStep(request, l.step)
		}
		node.Write(request)
		response := readRelayedFrame(node)
		if lose {
			l.meanwhile()
			return
		}
		client.Write(response)
	}
}

func readRelayedFrame(r io.Reader) []byte {
	frame := make([]byte, 4)
	if _, err := io.ReadFull(r, frame); err != nil {
		return nil
	}
	frame = append(frame, make([]byte, binary.BigEndian.Uint32(frame))...)
	if _, err := io.ReadFull(r, frame[4:]); err != nil {
		return nil
	}
	return frame
}

// restoreRequest returns the elements of a frame and its message, if that is a RESTORE.
func restoreRequest(frame []byte) (elements []msgpack.RawMessage, q *protocol.Restore) {
	q = new(protocol.Restore)
	if msgpack.Unmarshal(frame[4:], &elements) != nil || elements[1][0] != byte(protocol.OpRestore) || q.Decode(elements[len(elements)-1]) != nil {
		return nil, nil
	}
	return elements, q
}

func isRestoreCommit(frame []byte) bool {
	_, q := restoreRequest(frame)
	return q != nil && q.Step == protocol.RestoreCommit
}

func withRestoreStep(frame []byte, step int) []byte {
	elements, q := restoreRequest(frame)
	q.Step = uint8(step)
	elements[len(elements)-1] = q.AppendTo(nil)
	body, _ := msgpack.Marshal(elements)
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...)
}

func TestARestoreWhoseResponseIsLostIsConfirmedOrFails(t *testing.T) {
	t.Chdir(t.TempDir())
	expectRun(t, "backup market.kama -addr "+openMarket(t).Addr().String(), 0)
	for name, c := range map[string]struct {
		flags   string
		step    int
		writer  bool // Somebody creates a subject before the repetition.
		status  int
		reports string
	}{
		"took effect":              {step: protocol.RestoreCommit, reports: "3"},
		"took effect with force":   {flags: " -force", step: protocol.RestoreCommit, reports: "3"},
		"had no effect":            {step: protocol.RestoreCancel, reports: "3"},
		"had no effect with force": {flags: " -force", step: protocol.RestoreCancel, writer: true, reports: "3"},
		"was overtaken by a write": {step: protocol.RestoreCancel, writer: true, status: 1, reports: "0"},
	} {
		t.Run(name, func(t *testing.T) {
			n := openNode(t, nil)
			if _, err := n.PutTables(t.Context(), &protocol.PutTables{Tables: []protocol.Table{{Number: 1, Name: "finance",
				Indicators: []protocol.Indicator{{ID: "profit"}}}}}); err != nil {
				t.Fatal(err)
			}
			relay := &lossyRelay{node: n.Addr().String(), step: c.step, meanwhile: func() {
				if !c.writer {
					return
				}
				late := []protocol.SubjectUpdate{{Subject: protocol.NewSubject("late"), Set: protocol.FieldName}}
				if _, err := n.PutSubjects(t.Context(), &protocol.PutSubjects{Subjects: late}); err != nil {
					t.Error(err)
				}
			}}
			status, out, errs := run(t, nil, strings.Fields("restore market.kama -addr "+relay.listen(t)+c.flags)...)
			if status != c.status || !strings.Contains(errs, "is sent again") || status != 0 && !strings.Contains(errs, "nothing was restored") {
				t.Errorf("status %d, want %d:\n%s%s", status, c.status, out, errs)
			}
			expectRun(t, "export -addr "+relay.node, 0, "exported "+c.reports+" reports")
		})
	}
}
