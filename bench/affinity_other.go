//go:build !linux

package bench

import "errors"

var errAffinity = errors.New("CPU affinity is not supported on this system")

// Cores returns the numbers of the cores that this process may use. This system does not tell them.
func Cores() ([]int, error) { return nil, errAffinity }

// OnCore fails on this system.
func OnCore(int, func() error) error { return errAffinity }

// Pin fails on this system.
func Pin(int, int) (restore func() error, err error) { return nil, errAffinity }
