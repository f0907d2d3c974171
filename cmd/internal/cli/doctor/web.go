package doctor

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/security/certs"
)

// web asks HTTP ports as the other programs of a cluster do.
type web struct {
	addr   string // of the program itself; "" = it has no port that is known
	scheme string
	store  *certs.Store // nil = without TLS
	// timeout applies to each request alone, so that slow checks of this machine do not make a
	// healthy program look silent.
	timeout time.Duration
}

func newWeb(p *program, timeout time.Duration) *web {
	w := &web{scheme: "http", timeout: timeout}
	if s := &p.conf.Server; s.Port.Fixed() {
		host := s.Bind
		if ip := net.ParseIP(host); ip == nil || ip.IsUnspecified() {
			host = "127.0.0.1"
		}
		w.addr = s.Port.Addr(host)
	}
	if t := &p.conf.TLS; t.CertFile != "" {
		w.scheme = "https"
		o := certs.Options{Files: certs.Files{CA: t.CAFile}, ServerName: p.conf.Server.Host()}
		if t.ClientCAFile != "" {
			o.Cert, o.Key = t.CertFile, t.KeyFile
		}
		if w.store, _ = certs.Open(o); w.store == nil {
			w.addr = "" // access says why
		}
	}
	return w
}

// maxAnswer bounds how much of an answer is read, in bytes.
const maxAnswer = 64 << 10

// get returns the answer at a path.
func (w *web) get(ctx context.Context, addr, path string) (text string, err error) {
	var config *tls.Config
	if w.store != nil {
		config = w.store.Client(addr)
	}
	by := &http.Client{Timeout: w.timeout, Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: config}}
	q, err := http.NewRequestWithContext(ctx, http.MethodGet, w.scheme+"://"+addr+path, nil)
	if err != nil {
		return "", err
	}
	answer, err := by.Do(q)
	if err != nil {
		return "", err
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(io.LimitReader(answer.Body, maxAnswer))
	if err != nil {
		return "", err
	}
	if answer.StatusCode != http.StatusOK && answer.StatusCode != http.StatusServiceUnavailable {
		return "", fmt.Errorf("%s responded with %s", addr, answer.Status)
	}
	return string(body), nil
}

// isGateway reports whether a gateway answers at the port of the program.
func (w *web) isGateway(ctx context.Context) bool {
	if w.addr == "" {
		return false
	}
	text, err := w.get(ctx, w.addr, "/health")
	return err == nil && strings.Contains(text, `"nodes"`)
}

// ready asks a program that runs whether it answers queries, and what it warns of.
func (p *program) ready(ctx context.Context) {
	text, err := p.web.get(ctx, p.web.addr, "/readyz?verbose")
	if err != nil {
		p.problem("ready", "read the end of its log", "no response on its HTTP port: %v", err)
		return
	}
	good := true
	for line := range strings.Lines(text) {
		for _, mark := range []string{"[-]", "[!]"} {
			if what, found := strings.CutPrefix(strings.TrimSpace(line), mark); found {
				reason, cure, _ := strings.Cut(what, "; ")
				p.problem("ready", cure, "%s", reason)
				good = false
			}
		}
	}
	if good {
		p.ok("ready", "responding at %s", p.web.addr)
	}
}
