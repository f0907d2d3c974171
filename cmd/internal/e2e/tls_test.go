package e2e_test

import (
	"crypto/tls"
	"crypto/x509"
	"io"
	"net/http"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

// TestNodeAndGatewaySpeakTLS runs both with certificates of `kamaitachi cert`, and asks clients for
// one.
func TestNodeAndGatewaySpeakTLS(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	must(t, "cert", "-dir", dir, "node", "client")
	file := func(name string) string { return filepath.Join(dir, name) }
	secured := []string{"-set", "tls.cert_file=" + file("node.pem"), "-set", "tls.key_file=" + file("node.key"), "-set", "tls.ca_file=" + file("ca.pem"),
		"-set", "tls.client_ca_file=" + file("ca.pem")}
	node := start(t, file("data"), append(secured, "-set", "server.admin_port=0")...)
	g := startGateway(t, []string{node.addrs["native"]}, secured...)
	shown := []string{"-cert", file("client.pem"), "-key", file("client.key")}
	trusting := []string{"-ca", file("ca.pem")}
	for _, p := range []*process{node, g} {
		asked := []string{"query", "tables", "-timeout", "20s", "-addr", "kamas://" + p.addrs["native"]}
		must(t, append(append(asked, trusting...), shown...)...)
		must(t, append(append(asked, "-insecure-skip-verify"), shown...)...)
		for what, c := range map[string]struct {
			args []string
			want string
		}{
			"no certificate":  {append(asked, trusting...), "none was presented"},
			"a stranger's":    {append(asked, shown...), "unknown authority"},
			"no TLS":          {[]string{"query", "tables", "-addr", p.addrs["native"]}, "kamas://"},
			"the key alone":   {append(asked, "-key", file("client.key")), "want both or neither"},
			"no such a file":  {append(asked, "-ca", file("none.pem")), "none.pem"},
			"the HTTP port":   {append(append([]string{"query", "tables", "-addr", "kamas://" + p.addrs["http"]}, trusting...), shown...), "that is the HTTP port"},
			"HTTP, not HTTPS": {[]string{"query", "tables", "-addr", p.addrs["http"]}, "that is the HTTP port"},
		} {
			if status, _, errs := run(t, c.args...); status != 1 || !strings.Contains(errs, c.want) {
				t.Errorf("%s: %d %s, want %q", what, status, errs, c.want)
			}
		}
	}
	pair, err := tls.LoadX509KeyPair(file("client.pem"), file("client.key"))
	if err != nil {
		t.Fatal(err)
	}
	authorities := x509.NewCertPool()
	authorities.AppendCertsFromPEM(read(t, file("ca.pem")))
	web := &http.Client{Transport: &http.Transport{DisableKeepAlives: true,
		TLSClientConfig: &tls.Config{RootCAs: authorities, Certificates: []tls.Certificate{pair}}}}
	for _, p := range []*process{node, g} {
		reportsExpiry(t, web, p, file("node.pem"), file("ca.pem"))
	}
	for _, at := range []string{node.addrs["http"] + "/api/v2/tables", g.addrs["http"] + "/api/v2/tables", node.addrs["admin"] + "/debug/pprof/cmdline"} {
		for scheme, want := range map[string]int{"https": http.StatusOK, "http": http.StatusBadRequest} {
			answer, err := web.Get(scheme + "://" + at)
			if err != nil {
				t.Errorf("%s://%s: %v", scheme, at, err)
				continue
			}
			text, _ := io.ReadAll(answer.Body)
			answer.Body.Close()
			if answer.StatusCode != want {
				t.Errorf("%s://%s is answered %s %s", scheme, at, answer.Status, text)
			}
		}
	}
}

func reportsExpiry(t *testing.T, web *http.Client, p *process, files ...string) {
	t.Helper()
	response, err := web.Get("https://" + p.addrs["http"] + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	for _, file := range files {
		if n := strings.Count(string(text), "\nkamaitachi_certificate_expiry_timestamp_seconds{file="+strconv.Quote(file)); n != 1 {
			t.Errorf("/metrics has the expiry of %s %d times", file, n)
		}
	}
}

// TestAPairThatDoesNotFitIsOneLine starts nodes with files that cannot work.
func TestAPairThatDoesNotFitIsOneLine(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	must(t, "cert", "-dir", dir, "node", "other")
	for key, want := range map[string]string{"none.key": "without its key", "other.key": "do not match"} {
		args := []string{"node", "-db", filepath.Join(dir, "data"), "-set", "tls.cert_file=" + filepath.Join(dir, "node.pem"),
			"-set", "tls.key_file=" + filepath.Join(dir, key)}
		for _, more := range [][]string{{"-check-config"}, {}} {
			status, _, errs := run(t, append(args, more...)...)
			if status != 1 || !strings.Contains(errs, want) || !strings.Contains(errs, key) {
				t.Errorf("%s, %q: %d %s", key, more, status, errs)
			}
		}
	}
}
