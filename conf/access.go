package conf

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
)

// Auth is [auth]. The tokens are keys of older files: a value is refused, so that nobody takes a
// port for guarded that is not.
type Auth struct {
	UsersFile string // "" = nobody is asked for credentials
	TokenFile string // the token that this program shows to nodes; "" = none

	ReadToken, WriteToken, AdminToken string

	JWTSecretFile string // "" = the tokens of end users are rejected
}

func (a *Auth) keys() []Key {
	return append([]Key{
		{Name: "users_file", Default: "", Doc: "Users file, written by `kamaitachi user add`; the same on every node and gateway. It is " +
			"reloaded when it changes. Empty = no authentication.",
			setting: textSetting{&a.UsersFile, false, "a file"}},
		{Name: "token_file", Default: "", Doc: "File with the token that a gateway or cluster node presents when it forwards requests " +
			"to nodes. Its user needs the role `peer`.",
			setting: textSetting{&a.TokenFile, false, "a file"}},
		{Name: "jwt_secret_file", Default: "", Doc: "File with the secrets with which an application signs the tokens of its end users " +
			"(docs/reference/end-users.md): one on each line, of at least 32 bytes. It requires `users_file`, and is reloaded when it changes.",
			setting: textSetting{&a.JWTSecretFile, false, "a file"}},
	}, a.reserved()...)
}

func (a *Auth) reserved() []Key {
	token := func(name string, p *string) Key {
		return Key{Name: name, Secret: true, Doc: "Not supported: tokens belong to users in " +
			"`users_file`.", setting: textSetting{p, false, "nothing"}}
	}
	return []Key{token("read_token", &a.ReadToken), token("write_token", &a.WriteToken), token("admin_token", &a.AdminToken)}
}

// Validate refuses what is no key any more, and a program that lets everybody do what only its own
// token may.
func (a *Auth) Validate() error {
	if err := checkBounds("auth", a.keys()); err != nil {
		return err
	}
	for _, k := range a.reserved() {
		if value := k.text(); value != "" {
			return &Error{Section: "auth", Key: k.Name, Value: k.shown(value), Err: fmt.Errorf("%w: tokens belong to users; set "+
				"users_file, and create it with `kamaitachi user add -token`", ErrUnsupported)}
		}
	}
	if a.JWTSecretFile != "" && a.UsersFile == "" {
		return &Error{Section: "auth", Key: "jwt_secret_file", Value: a.JWTSecretFile, Err: fmt.Errorf("%w: users_file is not set, so a "+
			"client without a token could do everything; create it with `kamaitachi user add`", ErrConflict)}
	}
	if a.TokenFile != "" && a.UsersFile == "" {
		return &Error{Section: "auth", Key: "token_file", Value: a.TokenFile, Err: fmt.Errorf("%w: users_file is not set, so anyone who "+
			"can reach this program would get the token's permissions; set it to a copy of the nodes' file", ErrConflict)}
	}
	return nil
}

// HTTP is [http].
type HTTP struct {
	AllowedHosts   []string
	AllowedOrigins []string
}

func (h *HTTP) keys() []Key {
	return []Key{
		{Name: "allowed_hosts", Default: "", Doc: "Comma-separated host names that clients may use for the HTTP port, in addition to " +
			"`localhost`, IP addresses, the machine's name and the host of `service_addr`. Requests for other names get 421, to prevent " +
			"DNS rebinding.",
			setting: wordsSetting{&h.AllowedHosts, "host names, without ports"}},
		{Name: "allowed_origins", Default: "", Doc: "Comma-separated origins whose web pages may use the HTTP port (CORS): " +
			"`https://console.example`. Empty = none: pages from other origins can neither write nor read responses.",
			setting: wordsSetting{&h.AllowedOrigins, "origins such as https://console.example"}},
	}
}

// Validate checks every value.
func (h *HTTP) Validate() error {
	if err := checkBounds("http", h.keys()); err != nil {
		return err
	}
	for _, host := range h.AllowedHosts {
		if strings.ContainsAny(host, ":/*") {
			return &Error{Section: "http", Key: "allowed_hosts", Value: host, Err: fmt.Errorf("%w: expected a host name without "+
				"port or path", ErrBadValue)}
		}
	}
	for _, origin := range h.AllowedOrigins {
		scheme, rest, found := strings.Cut(origin, "://")
		if !found || scheme != "http" && scheme != "https" || rest == "" || strings.ContainsAny(rest, "/*") {
			return &Error{Section: "http", Key: "allowed_origins", Value: origin,
				Err: fmt.Errorf("%w: expected http:// or https://, a host, and an optional port", ErrBadValue)}
		}
	}
	return nil
}

// wordsSetting is a list of words, split at commas; it may be empty.
type wordsSetting struct {
	p    *[]string
	what string
}

func (w wordsSetting) set(text string) bool { return addrsSetting{p: w.p}.set(text) }
func (w wordsSetting) text() string         { return strings.Join(*w.p, ", ") }
func (w wordsSetting) expect() string       { return w.what + ", comma-separated, or empty" }
func (w wordsSetting) valid() bool {
	return !slices.ContainsFunc(*w.p, func(s string) bool { return s == "" || strings.ContainsAny(s, " \t,\"'`;#") || !isLine(s) })
}

// validateAccess returns an *Error if a port beyond loopback would ask for no credentials, or take
// them unencrypted, and no key says that this is meant. It also requires the token with which a
// program forwards requests.
func (c *Config) validateAccess() error {
	s, a := &c.Server, &c.Auth
	passesOn := s.Mode.replicated() || s.Mode == Gateway
	switch {
	case a.UsersFile != "" && a.TokenFile == "" && passesOn:
		return &Error{Section: "auth", Key: "token_file", Err: fmt.Errorf("%w: nodes with users_file also require a token from a %s; "+
			"create one with `kamaitachi user add -role peer -token-file FILE %s %s`", ErrConflict, s.Mode, shellword.Quote(a.UsersFile), shellword.Quote(string(s.Mode)))}
	case s.Loopback():
		return nil
	case a.UsersFile != "" && c.TLS.CertFile == "" && !c.TLS.AllowPlaintext:
		return s.errorAt("bind", s.Bind, "%w: it is not a loopback address, and credentials would cross the network unencrypted; in "+
			"[tls], set cert_file and key_file, which `kamaitachi cert` creates; or, behind a TLS proxy or on a trusted network, set "+
			"allow_plaintext = true", ErrInsecure)
	case a.UsersFile == "" && !s.Insecure:
		return s.errorAt("bind", s.Bind, "%w: it is not a loopback address, and authentication is off; run `kamaitachi user add -role "+
			"read,write,admin users NAME`, and add the two lines \"[auth]\" and \"users_file = users\"; or, on a trusted network, set "+
			"insecure = true", ErrInsecure)
	}
	return nil
}

// warnOfAccess warns of ports beyond loopback that ask for no credentials.
func (c *Config) warnOfAccess() {
	if s := &c.Server; !s.Loopback() && s.Insecure && c.Auth.UsersFile == "" {
		c.Warnings = append(c.Warnings, "insecure = true: anyone who can reach "+s.Bind+" can read and write everything; set [auth] "+
			"users_file to require credentials")
	}
}
