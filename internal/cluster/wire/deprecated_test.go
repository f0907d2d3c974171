package wire

import (
	"bytes"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestPostponeAndFinishAppendOneReply(t *testing.T) {
	l := &Loop{listener: New(&echoing{}, Options{})}
	want, _ := l.listener.AppendReply([]byte("earlier"), l.Counters(), 7, 9, protocol.Empty{})
	got := l.Postpone(nil, []byte("earlier"), &protocol.RequestHeader{ID: 7}, nil, 9, protocol.Empty{})
	if got = l.Finish(nil, got); !bytes.Equal(got, want) {
		t.Errorf("got %x, want %x", got, want)
	}
}
