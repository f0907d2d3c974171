package embedding

import (
	"log/slog"

	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/internal/security/certs"
	"github.com/kamaitachi/kamaitachi/internal/security/enduser"
)

// Guard authenticates clients, checks their roles and writes the audit log. It reloads its users
// file when the file changes, or on Reload. It is safe for concurrent use.
type Guard = auth.Guard

// ErrUsersFile is wrapped by the error for a users file that is unreadable, invalid, or readable by
// other users of the system.
var ErrUsersFile = auth.ErrUsersFile

// OpenGuard reads a users file, as `kamaitachi user add` writes it. The audit log goes to logger;
// nil discards it. Close the Guard after the listeners that use it.
func OpenGuard(usersFile string, logger *slog.Logger) (*Guard, error) {
	return auth.Open(usersFile, logger)
}

type (
	// EndUsers verifies and limits the tokens of end users, for the option of that name in package
	// httpcompat. It reloads its secrets when their file changes. It is safe for concurrent use.
	EndUsers = enduser.Authority

	// EndUserLimits are the keys of [endusers]. All must be positive.
	EndUserLimits = enduser.Limits
)

// OpenEndUsers reads a file of secrets (docs/reference/end-users.md). A nil logger discards the
// log. Close the result after the listeners that use it.
func OpenEndUsers(secretFile string, limits EndUserLimits, logger *slog.Logger) (*EndUsers, error) {
	return enduser.Open(secretFile, limits, logger)
}

type (
	// TLS holds the certificates for accepting and for making connections. It reloads its files
	// when they change, or on Reload. It is safe for concurrent use and needs no closing.
	TLS = certs.Store

	// TLSOptions are the options of OpenTLS. Files is a TLSFiles. MinVersion defaults to TLS 1.2.
	// ServerName and SkipVerify change how servers are verified. Logger reports reloads.
	TLSOptions = certs.Options

	// TLSFiles names PEM files. Cert and Key are the program's own certificate and key. CA has the
	// authorities that are trusted when connecting; the default is the system's. If ClientCA is
	// set, clients must present a certificate from one of its authorities.
	TLSFiles = certs.Files
)

// ErrCertificate is wrapped by the error for a certificate or key that is unreadable, mismatched or
// not valid now.
var ErrCertificate = certs.ErrCertificate

// OpenTLS reads the certificates.
func OpenTLS(o TLSOptions) (*TLS, error) { return certs.Open(o) }
