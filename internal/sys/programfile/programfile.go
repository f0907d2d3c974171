// Package programfile limits how much of the program's own file is resident in the process.
//
// The file is mapped, and the kernel maps the neighbours of each page that is touched. So most of
// the file soon counts as resident, although a server runs only a part of it.
package programfile

import (
	"fmt"
	"strings"
)

// UsualBytes is how much of the file is resident in a server that uses most of its features.
const UsualBytes = 48 << 20

// span is a range of addresses.
type span struct{ from, to uintptr }

// cleanSpans returns the mappings of a file that the kernel can restore from that file, given the
// text of /proc/self/smaps. A read-only mapping may have been changed by the dynamic linker or by
// a debugger, and then has anonymous pages.
func cleanSpans(smaps, file string) (clean []span) {
	var current span
	readOnly := false
	for line := range strings.Lines(smaps) {
		var access string
		if value, ok := strings.CutPrefix(line, "Anonymous:"); ok {
			if readOnly && strings.TrimSpace(value) == "0 kB" {
				clean = append(clean, current)
			}
			readOnly = false
		} else if strings.HasSuffix(line, " "+file+"\n") {
			_, err := fmt.Sscanf(line, "%x-%x %s", &current.from, &current.to, &access)
			readOnly = err == nil && !strings.Contains(access, "w")
		}
	}
	return clean
}
