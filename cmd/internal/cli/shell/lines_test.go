package shell

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"
)

func TestScriptsWithEachLineEnd(t *testing.T) {
	for _, end := range []string{"\n", "\r\n", "\r"} {
		for _, last := range []string{end, ""} {
			l := newLines(iotest.OneByteReader(strings.NewReader("a" + end + end + "b" + last)))
			got := ""
			text, line, err := l.command(t.Context())
			for ; err == nil; text, line, err = l.command(t.Context()) {
				got += fmt.Sprintf("%d:%s ", line, text)
			}
			if got != "1:a 3:b " || err != io.EOF {
				t.Errorf("%q: %s, %v", end, got, err)
			}
		}
	}
}
