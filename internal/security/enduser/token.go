package enduser

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode"

	"github.com/golang-jwt/jwt/v5"

	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Challenge is the header WWW-Authenticate for a rejected token. Browsers open no dialog for it.
const Challenge = `Bearer realm="kamaitachi", error="invalid_token"`

const (
	audience    = "kamaitachi"
	maxLifetime = 24 * time.Hour
	// clockLeeway is how far the signer's clock may be ahead. It does not extend a token's life.
	clockLeeway = time.Minute
	// namePrefix has a colon, which no name in a users file has.
	namePrefix  = "sub:"
	maxSubBytes = protocol.MaxUser - len(namePrefix)
)

var (
	errExpired       = publicError(protocol.CodeUnauthenticated, "the token has expired")
	errSecretRemoved = publicError(protocol.CodeUnauthenticated, "the secret of the token was removed")
)

var parser = jwt.NewParser(jwt.WithValidMethods([]string{jwt.SigningMethodHS256.Alg()}), jwt.WithAudience(audience), jwt.WithExpirationRequired(),
	jwt.WithLeeway(clockLeeway))

type claims struct {
	jwt.RegisteredClaims
	Screens []string `json:"screens"`
	// History is a list of names too. Any other value grants nothing but leaves the token valid,
	// since an application may use this name for a claim of its own.
	History any `json:"history,omitempty"`
}

// Validate implements jwt.ClaimsValidator. The parser checks the other claims.
func (c *claims) Validate() error {
	switch {
	case c.Subject == "" || len(c.Subject) > maxSubBytes || strings.ContainsFunc(c.Subject, unicode.IsControl):
		return fmt.Errorf("sub must be a text of 1 to %d bytes without control characters", maxSubBytes)
	case c.Screens == nil:
		return errors.New("screens must be a list of the names of saved screens")
	case c.ExpiresAt != nil && time.Until(c.ExpiresAt.Time) <= 0: // the parser applies the leeway to exp too
		return jwt.ErrTokenExpired
	case c.ExpiresAt != nil && time.Until(c.ExpiresAt.Time) > maxLifetime+clockLeeway:
		return errors.New("exp must be at most 24 hours ahead, in seconds since 1970")
	}
	return nil
}

// Sign returns a token as an application would sign it.
func Sign(secret []byte, sub string, expires time.Time, screens ...string) (string, error) {
	registered := jwt.RegisteredClaims{Subject: sub, Audience: jwt.ClaimStrings{audience}, ExpiresAt: jwt.NewNumericDate(expires)}
	return jwt.NewWithClaims(jwt.SigningMethodHS256, &claims{RegisteredClaims: registered, Screens: screens}).SignedString(secret)
}

// IsToken reports whether a bearer token has the three parts of a JWT.
func IsToken(bearer []byte) bool { return bytes.Count(bearer, []byte(".")) == 2 }

// User is the holder of a valid token. It is immutable.
type User struct {
	*Grant
	authority *Authority
	name      string
	account   *account
	expires   time.Time
	secret    *secret
}

// Name returns the name for logs and cursors. It differs from every name in a users file.
func (u *User) Name() string { return u.name }

// Limits returns the limits of the user.
func (u *User) Limits() Limits { return u.authority.accounts.limits }

// Verify returns the user of a token, or an error of protocol.CodeUnauthenticated. It does not
// wait. It is no method, since package embedding publishes those of Authority.
func Verify(a *Authority, token string, from auth.Client) (*User, error) {
	secrets := *a.secrets.current.Load()
	u, err := a.verified.userOf(token, secrets, func() (User, error) { return a.parse(token, secrets, from) })
	if err != nil {
		return nil, err
	}
	u.account = a.accounts.accountOf(u.name)
	return &u, nil
}

// parse checks the signature and the claims of a token, and returns its user without an account.
func (a *Authority) parse(token string, secrets []*secret, from auth.Client) (_ User, err error) {
	for _, s := range secrets {
		var c claims
		if _, err = parser.ParseWithClaims(token, &c, func(*jwt.Token) (any, error) { return s.key, nil }); err == nil {
			grant := &Grant{Rows: a.accounts.limits.Rows, Screens: c.Screens, Histories: namesIn(c.History)}
			return User{Grant: grant, authority: a, name: namePrefix + c.Subject, expires: c.ExpiresAt.Time, secret: s}, nil
		}
		if !errors.Is(err, jwt.ErrTokenSignatureInvalid) {
			break
		}
	}
	if errors.Is(err, jwt.ErrTokenExpired) { // which is ordinary, and not logged
		return User{}, errExpired
	}
	if _, mistyped := errors.AsType[*json.UnmarshalTypeError](err); mistyped {
		err = errors.New("a claim has the wrong type: sub must be a text, screens a list of texts, and exp a number")
	}
	err = publicError(protocol.CodeUnauthenticated, "%.300s", err.Error())
	a.lines.Warn("token", "audit", "event", "token refused", "client", from.String(), "port", from.Port, "error", err)
	return User{}, err
}

// Deny logs that the user may not use a route, and returns the error.
func (u *User) Deny(route string, from auth.Client) error {
	u.authority.lines.Warn("route "+route, "audit", "event", "refused", "what", route, "user", u.name, "client", from.String(), "port", from.Port)
	return publicError(protocol.CodeForbidden, "the token of an end user does not allow %s", route)
}
