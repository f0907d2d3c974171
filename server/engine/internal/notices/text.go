package notices

import (
	"fmt"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func notice(code string, count int, format string, args ...any) protocol.Notice {
	if count <= 0 {
		return protocol.Notice{}
	}
	return protocol.Notice{Code: code, Count: count, Message: fmt.Sprintf(format, args...)}
}

// subjects returns a number of subjects in words.
func subjects(n int) string {
	if n == 1 {
		return "1 subject"
	}
	return fmt.Sprintf("%d subjects", n)
}
