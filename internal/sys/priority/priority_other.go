//go:build !linux

package priority

import "time"

// Background does nothing: only Linux has a priority for each thread.
func Background() {}

func lowerForBurst() {}

// ThreadTime reports false, because a goroutine has no thread of its own here.
func ThreadTime() (time.Duration, bool) { return 0, false }
