// Package testport reserves ports for servers that tests stop and start again. A port that a server
// got by asking for port 0 is free while the server is down, and other tests are given it.
package testport

import "strconv"

// T is what a test, a benchmark and a property have in common.
type T interface {
	Cleanup(func())
	Fatal(args ...any)
}

// Port returns a TCP port at which a server may listen again and again until the test ends.
// Connections are refused while none does. Only Linux keeps it from others; elsewhere it was free a
// moment ago.
func Port(t T) string {
	port, err := reserve(t)
	if err != nil {
		t.Fatal("reserve a port:", err)
	}
	return strconv.Itoa(port)
}

// Address is Port, as an address of 127.0.0.1.
func Address(t T) string { return "127.0.0.1:" + Port(t) }
