package s3_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"io/fs"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/server/stream/checkpoint"
	"github.com/kamaitachi/kamaitachi/server/stream/checkpoint/s3"
)

func open(t *testing.T, o s3.Options) checkpoint.Bucket {
	t.Helper()
	o.Location, o.Region = "s3://bucket/some/prefix/", "eu-west-1"
	b, err := s3.Open(o)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestInvalidOptionsAreRejected(t *testing.T) {
	const local = "http://127.0.0.1:1"
	for _, o := range []s3.Options{
		{Endpoint: local}, {Location: "s3://b", Endpoint: local}, {Location: "bucket/p", Endpoint: local},
		{Location: "s3://bucket/../p", Endpoint: local}, {Location: "s3://bucket", Endpoint: "127.0.0.1:1"},
		{Location: "s3://bucket", Endpoint: local + "/path"}, {Location: "s3://bucket", Endpoint: "http://ann:s3cret@127.0.0.1:1"},
		{Location: "s3://bucket", Endpoint: local, VirtualHost: true},
		{Location: "s3://bucket", Endpoint: local, TLS: &tls.Config{MinVersion: tls.VersionTLS12}},
	} {
		if _, err := s3.Open(o); err == nil || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%+v: %v", o, err)
		}
	}
}

func TestOnlyConfiguredCredentialsAndCertificatesAreUsed(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "ambient")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "ambient")
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Last-Modified", time.Now().UTC().Format(http.TimeFormat))
		io.WriteString(w, r.URL.Path+" "+r.Header.Get("Authorization"))
	}))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()
	trusted := &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: x509.NewCertPool()}
	trusted.RootCAs.AddCert(server.Certificate())
	request := func(o s3.Options) (string, error) {
		o.Endpoint = server.URL
		r, err := open(t, o).Get(t.Context(), "a/b")
		if err != nil {
			return "", err
		}
		defer r.Close()
		text, err := io.ReadAll(r)
		return string(text), err
	}
	if got, err := request(s3.Options{TLS: trusted}); got != "/bucket/some/prefix/a/b " {
		t.Errorf("an anonymous request was %q: %v", got, err)
	}
	got, err := request(s3.Options{TLS: trusted, AccessKey: "ann", SecretKey: "s3cret"})
	if !strings.Contains(got, "Credential=ann/") || !strings.Contains(got, "/eu-west-1/") {
		t.Errorf("a signed request was %q: %v", got, err)
	}
	if _, err := request(s3.Options{}); err == nil || !strings.Contains(err.Error(), "certificate") {
		t.Errorf("an unknown CA: %v", err)
	}
}

func TestStalledAndCancelledRequestsFail(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Last-Modified", time.Now().UTC().Format(http.TimeFormat))
		w.Header().Set("Content-Length", "100")
		http.NewResponseController(w).Flush()
		<-r.Context().Done()
	}))
	defer server.Close()
	b := open(t, s3.Options{Endpoint: server.URL, AccessKey: "ann", SecretKey: "s3cret", Timeout: 100 * time.Millisecond})
	r, err := b.Get(t.Context(), "a")
	if err == nil {
		defer r.Close()
		_, err = io.ReadAll(r)
	}
	if err == nil || errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a stalled download: %v", err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := b.List(ctx, "a/"); !errors.Is(err, context.Canceled) {
		t.Errorf("a cancelled listing: %v", err)
	}
}
