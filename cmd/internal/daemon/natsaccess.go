package daemon

import (
	"crypto/tls"
	"fmt"
	"os"

	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/internal/security/certs"
)

// NATSAccess reads the files that [jetstream] names. config is nil if it names no certificate.
func NATSAccess(j *conf.JetStream) (config *tls.Config, password string, err error) {
	if j.Encrypted() {
		if config, err = certs.Client(certs.Files{Cert: j.CertFile, Key: j.KeyFile, CA: j.CAFile}); err != nil {
			return nil, "", fmt.Errorf("[jetstream]: %w", err)
		}
	}
	if j.CredentialsFile != "" {
		if _, err := os.ReadFile(j.CredentialsFile); err != nil {
			return nil, "", fmt.Errorf("[jetstream] credentials_file: %w", err)
		}
	}
	if j.PasswordFile == "" {
		return config, j.Password, nil
	}
	if password, err = auth.ReadPassword(j.PasswordFile); err != nil {
		return nil, "", fmt.Errorf("[jetstream] password_file: %w", err)
	}
	return config, password, nil
}

// NATSToken returns the token of [jetstream], or "".
func NATSToken(j *conf.JetStream) (string, error) {
	if j.TokenFile == "" {
		return j.Token, nil
	}
	token, err := auth.ReadPassword(j.TokenFile)
	if err != nil {
		return "", fmt.Errorf("[jetstream] token_file: %w", err)
	}
	return token, nil
}
