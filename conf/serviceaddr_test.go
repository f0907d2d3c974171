package conf

import (
	"strings"
	"testing"
)

func TestUnreachableServiceAddrGetsAWarning(t *testing.T) {
	const changeBind, changeAddress = "set [server] bind", "set [server] service_addr"
	for _, c := range []struct{ bind, address, remedy string }{
		{"localhost", "10.0.0.5:8080", changeBind},
		{"localhost", "node1.example:8080", changeBind},
		{"::1", "[2001:db8::1]:8080", changeBind},
		{"10.0.0.5", "localhost:8080", changeAddress},
		{"localhost", "127.0.0.2:8080", changeAddress},
		{"127.0.0.1", "[::1]:8080", changeAddress},
		{"localhost", "", ""},
		{"localhost", "localhost:8080", ""},
		{"localhost", "node1.localhost:8080", ""},
		{"localhost", "[::1]:8080", ""},
		{"localhost", "0.0.0.0:8080", ""},
		{"127.0.0.1", "LOCALHOST:8080", ""},
		{"127.0.0.2", "127.0.0.2:8080", ""},
		{"0.0.0.0", "localhost:8080", ""},
		{"0.0.0.0", "10.0.0.5:8080", ""},
		{"10.0.0.5", "node1.example:8080", ""},
		{"10.0.0.5", "203.0.113.7:8080", ""},
	} {
		loaded := mustLoad(t, "[server]\ninsecure = true\nbind = "+c.bind+"\nservice_addr = "+c.address, LoadOptions{})
		warnings := strings.Join(loaded.Warnings, "\n")
		if strings.Contains(warnings, "is unreachable") != (c.remedy != "") || !strings.Contains(warnings, c.remedy) {
			t.Errorf("%+v: the warnings are %q", c, loaded.Warnings)
		}
	}
}
