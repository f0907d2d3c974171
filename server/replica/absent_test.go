package replica_test

import (
	"testing"
	"time"
)

func TestAMemberCatchesUpAsSoonAsItsLinkHeals(t *testing.T) {
	c := killable(t, nil)
	absent := c.slaves()[0]
	l := linkOf(absent.o)
	address := l.to
	l.cut()
	index := c.write(put("a", 1))
	time.Sleep(5800 * time.Millisecond) // left alone, the library would sleep from 5.2 s to 10.3 s
	l.revive()
	l.connect(address, l.node)
	if !soon(3500*time.Millisecond, func() bool { return absent.state.Engine().Applied() >= index }) {
		t.Error("the member is still behind")
	}
}
