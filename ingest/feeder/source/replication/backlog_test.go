package replication

import (
	"errors"
	"os"
	"testing"
)

func TestABacklogFailsAtOnce(t *testing.T) {
	for want, spoil := range map[error]func(*backlog){
		errBacklogFull: func(b *backlog) { b.bytes = maxBacklog },
		os.ErrClosed:   (*backlog).close,
	} {
		b, err := newBacklog()
		if err != nil {
			t.Fatal(err)
		}
		spoil(b)
		message := make([]byte, 1<<16)
		first, second, replay := b.add(message), b.add(message), b.each(nil)
		if !errors.Is(first, want) || second != nil || !errors.Is(replay, want) {
			t.Errorf("want %v: add returns %v, then %v; each returns %v", want, first, second, replay)
		}
		if b.file.Close() == nil {
			t.Errorf("after %v, the file is still open", want)
		}
	}
}
