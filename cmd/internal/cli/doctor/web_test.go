package doctor

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"
	"time"
)

func TestEachProbeHasItsOwnTimeout(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/hangs" {
			<-r.Context().Done()
			return
		}
		_, _ = io.WriteString(w, "ready\n")
	}))
	defer server.Close()
	var r Report
	p := &program{subject: subject{&r, "node"}, web: &web{addr: server.Listener.Addr().String(), scheme: "http", timeout: time.Second}}
	if _, err := p.web.get(t.Context(), p.web.addr, "/hangs"); !os.IsTimeout(err) {
		t.Fatalf("a probe that hangs: %v", err)
	}
	p.ready(t.Context())
	if len(r.Findings) != 1 || r.Findings[0].Level != OK {
		t.Errorf("the next probe found %+v", r.Findings)
	}
}
