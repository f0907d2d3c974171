package programfile

import (
	"slices"
	"testing"
)

func TestOnlyUnchangedMappingsOfTheProgramAreReleased(t *testing.T) {
	const smaps = `1000-2000 r-xp 00000000 fe:00 7      /opt/my node
Rss:                   4 kB
Anonymous:             0 kB
2000-3000 r--p 00001000 fe:00 7      /opt/my node
Anonymous:             4 kB
3000-4000 rw-p 00002000 fe:00 7      /opt/my node
Anonymous:             0 kB
4000-5000 r--p 00003000 fe:00 7      /opt/my node
Anonymous:             0 kB
5000-6000 ---p 00000000 00:00 0
Anonymous:             0 kB
6000-7000 r--p 00000000 fe:00 8      /opt/my node2
Anonymous:             0 kB
`
	if got, want := cleanSpans(smaps, "/opt/my node"), []span{{0x1000, 0x2000}, {0x4000, 0x5000}}; !slices.Equal(got, want) {
		t.Errorf("%x, want %x", got, want)
	}
}
