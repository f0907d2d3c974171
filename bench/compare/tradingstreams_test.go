package compare

import (
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// A busy node reports the end of a delay in a change without rows.
func TestAChangeWithoutRowsNeedsNoDecodedPage(t *testing.T) {
	payload := (&protocol.WatchEvent{Kind: protocol.WatchChange}).AppendTo(nil)
	header := protocol.ReplyHeader{Applied: 7}

	counted := make([]follower, 1)
	if err := new(crowd).nativeEvent(counted, len(payload), header, payload); err != nil || counted[0].index.Load() != 7 {
		t.Errorf("a list that is only counted is at index %d: %v", counted[0].index.Load(), err)
	}

	decoded := []follower{{decoded: true}}
	if err := new(crowd).nativeEvent(decoded, len(payload), header, payload); err == nil {
		t.Error("a decoded list accepts a change before its first page")
	}
}
