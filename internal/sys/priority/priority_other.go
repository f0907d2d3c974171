//go:build !linux

package priority

// Background does nothing: only Linux has a priority for each thread.
func Background() {}

func lowerForBurst() {}
