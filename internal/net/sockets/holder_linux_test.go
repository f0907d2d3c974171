package sockets

import (
	"net"
	"os"
	"testing"
)

func TestHolderTellsAddressesOfOnePortApart(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.2:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	_, port, _ := net.SplitHostPort(l.Addr().String())
	for host, want := range map[string]int{"127.0.0.2": os.Getpid(), "127.0.0.99": 0} {
		if got := Holder(net.JoinHostPort(host, port)); got != want {
			t.Errorf("%s is held by %d, want %d", host, got, want)
		}
	}
}
