package httpcompat

import "errors"

// Errors of this package, for errors.Is. They are wrapped with details.
var (
	// ErrOptions is returned for invalid options.
	ErrOptions = errors.New("invalid options")
	// ErrInsecure is returned by Listen for an address beyond loopback without Options.Insecure.
	ErrInsecure = errors.New("will not listen on a non-loopback address")
	// ErrInUse is returned by Listen if another program listens on the port.
	ErrInUse = errors.New("address is in use")
	// ErrCircuitOpen is returned by a Backend whose circuit breaker is open; the client sees HTTP
	// 503.
	ErrCircuitOpen = errors.New("circuit breaker is open")
)
