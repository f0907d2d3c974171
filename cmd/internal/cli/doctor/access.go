package doctor

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io/fs"
	"os"
	"time"

	"github.com/kamaitachi/kamaitachi/cmd/internal/daemon"
	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/internal/security/certs"
	"github.com/kamaitachi/kamaitachi/internal/security/enduser"
)

// renewBefore is how long before its end a certificate should be renewed.
const renewBefore = 30 * 24 * time.Hour

// access looks at the files of users, tokens, secrets and certificates.
func (p *program) access() {
	a := &p.conf.Auth
	if a.UsersFile != "" {
		if users, err := auth.List(a.UsersFile); err != nil {
			p.fault("users", err, "check "+a.UsersFile)
		} else {
			p.ok("users", "%d in %s", len(users), a.UsersFile)
		}
	}
	if a.JWTSecretFile != "" {
		if secrets, err := enduser.ReadSecrets(a.JWTSecretFile); err != nil {
			p.fault("users", err, "check "+a.JWTSecretFile)
		} else {
			p.ok("users", "secrets for the tokens of end users: %d in %s", len(secrets), a.JWTSecretFile)
		}
	}
	if _, err := daemon.Token(p.conf); err != nil {
		p.fault("users", err, "create a new token: kamaitachi user password -token -token-file "+shellword.Join(a.TokenFile, a.UsersFile)+" NAME")
	}
	p.secret()
	if p.conf.Encrypted() {
		p.certificates()
	}
}

// secret looks at the secret that nodes of a cluster prove to each other. On loopback the first
// node makes it.
func (p *program) secret() {
	if m := p.conf.Server.Mode; m != conf.Master && m != conf.Slave {
		return
	}
	_, err := auth.Secret(p.conf.SecretFile(), false)
	if err == nil || errors.Is(err, fs.ErrNotExist) && p.conf.Server.Loopback() {
		return
	}
	p.fault("secret", err, "copy it from another node")
}

// certificates looks at the files of [tls]: whether they can be used now and for a while, and
// whether others will trust them.
func (p *program) certificates() {
	t := &p.conf.TLS
	const cure = "issue a new certificate (`kamaitachi cert` makes one for testing); a running program reloads it automatically"
	if _, err := certs.Open(certs.Options{Files: certs.Files{Cert: t.CertFile, Key: t.KeyFile, CA: t.CAFile, ClientCA: t.ClientCAFile}}); err != nil {
		p.fault("certificates", err, cure)
		return
	}
	if t.CertFile == "" {
		return
	}
	pair, err := tls.LoadX509KeyPair(t.CertFile, t.KeyFile)
	if err != nil {
		p.fault("certificates", err, cure)
		return
	}
	leaf, host := pair.Leaf, p.conf.Server.Host()
	switch until := leaf.NotAfter.Format(time.DateOnly); {
	case leaf.VerifyHostname(host) != nil:
		p.problem("certificates", "issue a certificate that includes the name "+host, "%s is not valid for %s, the address of this program", t.CertFile, host)
	case !trusted(&pair, t.CAFile):
		p.problem("certificates", "have that authority sign it, or add its issuer to [tls] ca_file",
			"%s is not signed by an authority in %s, so nodes and gateways that use that file reject it", t.CertFile, t.CAFile)
	case time.Until(leaf.NotAfter) < renewBefore:
		p.warn("certificates", cure, "%s expires on %s", t.CertFile, until)
	default:
		p.ok("certificates", "%s is valid until %s", t.CertFile, until)
	}
}

// trusted reports whether an authority in a file has signed a certificate; "" = whoever knows.
func trusted(pair *tls.Certificate, authorities string) bool {
	if authorities == "" {
		return true
	}
	text, err := os.ReadFile(authorities)
	if err != nil {
		return false
	}
	o := x509.VerifyOptions{Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool()}
	o.Roots.AppendCertsFromPEM(text)
	for _, der := range pair.Certificate[1:] {
		if c, err := x509.ParseCertificate(der); err == nil {
			o.Intermediates.AddCert(c)
		}
	}
	_, err = pair.Leaf.Verify(o)
	return err == nil
}
