package localcluster

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/security/certs"
)

// maxAnswer bounds how much of a response is read, in bytes.
const maxAnswer = 1 << 20

// web queries members, which run on this machine and hence behind no proxy.
var web = &http.Client{Timeout: 3 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}

// tls returns the files of [tls] of a member, as they are called from here; zero = it speaks none.
func (m *member) tls() (f certs.Files) {
	t := &m.config.TLS
	if t.CertFile == "" {
		return f
	}
	f = certs.Files{Cert: t.CertFile, Key: t.KeyFile, CA: t.CAFile}
	for _, file := range []*string{&f.Cert, &f.Key, &f.CA} {
		*file = m.c.resolve(*file)
	}
	return f
}

// get returns the text at a path of a member's HTTP port, as ask does.
func (m *member) get(ctx context.Context, addr, path string) (string, error) {
	f := m.tls()
	if f.Cert == "" {
		return ask(ctx, web, "http://"+addr+path)
	}
	s, err := certs.Open(certs.Options{Files: f})
	if err != nil {
		return "", err
	}
	secure := &http.Client{Timeout: web.Timeout, Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: s.Client(addr)}}
	return ask(ctx, secure, "https://"+addr+path)
}

// ask returns the text at a URL. For a status other than 200 it returns an error that includes the
// text.
func ask(ctx context.Context, by *http.Client, url string) (string, error) {
	q, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return "", err
	}
	answer, err := by.Do(q)
	if err != nil {
		return "", err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(io.LimitReader(answer.Body, maxAnswer))
	if err == nil && answer.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", answer.Status, text)
	}
	return string(text), err
}
