package testport

import (
	"net"
	"testing"
)

// Without the reservation, several of the listeners at port 0 get one of these ports.
func TestReservedPortsGoOnlyToListenersThatNameThem(t *testing.T) {
	listen := func(address string) string {
		l, err := net.Listen("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		return l.Addr().String()
	}
	reserved := map[string]bool{}
	for range 100 {
		reserved[listen(listen(Address(t)))] = true
	}
	for range 500 {
		if got := listen("127.0.0.1:0"); reserved[got] {
			t.Fatalf("%s is reserved, and was given to another listener", got)
		}
	}
}
