//go:build !linux

package programfile

// Resident returns UsualBytes, because only Linux reports the resident bytes of mapped files.
func Resident() int64 { return UsualBytes }

// Release does nothing.
func Release() {}
