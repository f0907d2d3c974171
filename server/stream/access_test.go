package stream_test

import (
	"crypto/tls"
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nkeys"

	"github.com/kamaitachi/kamaitachi/internal/security/certs"
	"github.com/kamaitachi/kamaitachi/internal/test/natstest"
	"github.com/kamaitachi/kamaitachi/internal/test/testcerts"
	"github.com/kamaitachi/kamaitachi/internal/test/testport"
	"github.com/kamaitachi/kamaitachi/server/stream"
)

func TestTLSAndPasswords(t *testing.T) {
	files := testcerts.Issue(t, t.TempDir(), "127.0.0.1")
	client := func(f certs.Files) *tls.Config {
		config, err := certs.Client(f)
		if err != nil {
			t.Fatal(err)
		}
		return config
	}
	// The permissions are those that the reference of the configuration asks for.
	w := newWorld(t, natstest.Options{Client: []nats.Option{nats.Secure(client(files)), nats.UserInfo("ann", "s3cret")},
		Config: fmt.Sprintf(`tls { cert_file: %q, key_file: %q, ca_file: %q, verify: true, timeout: 30 }
authorization { timeout: 30, users: [{user: ann, password: s3cret,
  permissions: {publish: ["$JS.API.>", "kamaitachi.>"], subscribe: ["_INBOX.>", "kamaitachi.>"]}}] }`, files.Cert, files.Key, files.CA)})
	w.driver.User, w.driver.Password, w.driver.TLS = "ann", "s3cret", client(files)
	w.wantSame(w.filled(stream.Options{}), w.open("", stream.Options{}))

	w.driver.Password = "wrong"
	w.wantError(w.failure("", stream.Options{}), stream.ErrAccess, "Authorization Violation")
	w.driver.Password, w.driver.TLS = "s3cret", client(testcerts.Issue(t, t.TempDir(), "127.0.0.1"))
	w.wantError(w.failure("", stream.Options{}), stream.ErrAccess, "unknown authority")
	w.driver.TLS = client(certs.Files{CA: files.CA})
	w.wantError(w.failure("", stream.Options{}), stream.ErrAccess, "certificate required")
}

func TestTLSIsNotSilentlyDropped(t *testing.T) {
	w := trial(t)
	w.driver.TLS = &tls.Config{MinVersion: tls.VersionTLS12}
	w.wantError(w.failure("", stream.Options{}), stream.ErrAccess, "secure connection not available")
}

func TestCredentialsFile(t *testing.T) {
	must := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	type identity struct {
		nkeys.KeyPair
		public, token string
	}
	issue := func(prefix nkeys.PrefixByte, issuer *identity, claims string) *identity {
		key, err := nkeys.CreatePair(prefix, nkeys.AlgEd25519)
		must(err)
		id := &identity{KeyPair: key}
		id.public, err = key.PublicKey()
		must(err)
		if issuer == nil {
			issuer = id
		}
		encode := base64.RawURLEncoding.EncodeToString
		id.token = encode([]byte(`{"typ":"JWT","alg":"ed25519-nkey"}`)) + "." +
			encode(fmt.Appendf(nil, `{"iss":%q,"sub":%q,"nats":{"version":2,%s}}`, issuer.public, id.public, claims))
		signature, err := issuer.Sign([]byte(id.token))
		must(err)
		id.token += "." + encode(signature)
		return id
	}
	const unlimited = `"subs":-1,"data":-1,"payload":-1`
	const account = `"type":"account","limits":{` + unlimited + `,"conn":-1,"imports":-1,"exports":-1,"wildcards":true`
	operator := issue(nkeys.PrefixByteOperator, nil, `"type":"operator"`)
	system := issue(nkeys.PrefixByteAccount, operator, account+`}`)
	ours := issue(nkeys.PrefixByteAccount, operator, account+`,"disk_storage":-1,"streams":-1}`)
	credentials := func(account *identity) string {
		user := issue(nkeys.PrefixByteUser, account, `"type":"user",`+unlimited)
		seed, err := user.Seed()
		must(err)
		file := filepath.Join(t.TempDir(), "user.creds")
		must(os.WriteFile(file, fmt.Appendf(nil, "-----BEGIN NATS USER JWT-----\n%s\n------END NATS USER JWT------\n\n"+
			"-----BEGIN USER NKEY SEED-----\n%s\n------END USER NKEY SEED------\n", user.token, seed), 0o600))
		return file
	}
	file := credentials(ours)
	w := newWorld(t, natstest.Options{Client: []nats.Option{nats.UserCredentials(file)},
		Config: fmt.Sprintf("operator: %q\nsystem_account: %q\nresolver: MEMORY\nresolver_preload: {%[2]s: %[3]q, %[4]s: %[5]q}",
			operator.token, system.public, system.token, ours.public, ours.token)})
	w.wantError(w.failure("", stream.Options{}), stream.ErrAccess)
	w.driver.CredentialsFile = file
	if !w.filled(stream.Options{}).has("s2", 2) {
		t.Error("the node lacks its write")
	}
}

func TestTokens(t *testing.T) {
	w := newWorld(t, natstest.Options{Config: "authorization { token: s3cret, timeout: 30 }", Client: []nats.Option{nats.Token("s3cret")}})
	w.driver.Token = "wrong"
	w.wantError(w.failure("", stream.Options{}), stream.ErrAccess)
	w.driver.Token = "s3cret"
	w.wantSame(w.filled(stream.Options{}), w.open("", stream.Options{}))
}

func TestAStreamInAnotherDomain(t *testing.T) {
	link := testport.Address(t)
	w := newWorld(t, natstest.Options{JetStream: "domain: hub", Config: fmt.Sprintf("leafnodes { listen: %q }", link)})
	leaf := natstest.StartWith(t, natstest.Options{JetStream: "domain: leaf",
		Config: fmt.Sprintf("server_name: leaf\nleafnodes { remotes: [{url: %q}] }", "nats://"+link)})
	w.driver.Servers, w.driver.Domain = leaf.URLs(), "hub"
	n := w.filled(stream.Options{})
	w.wantSame(n, w.open("", stream.Options{}))
	w.must(w.newDriver().Trim(t.Context(), 3))
	if first := w.admin().CachedInfo().State.FirstSeq; first != 3 {
		t.Errorf("the stream of the hub begins at %d", first)
	}
	w.wantError(w.newDriver().Follow(t.Context(), 1, nil), stream.ErrTrimmed) // which takes a request to the leader
	w.driver.Domain = "other"
	if _, err := w.newDriver().Check(t.Context()); !strings.Contains(fmt.Sprint(err), "jetstream.domain") {
		t.Errorf("an unknown domain: %v", err)
	}
}
