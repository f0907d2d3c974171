package enduser

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/internal/security/auth"
)

const (
	minSecretBytes = 32
	maxSecrets     = 8 // a wrong token is checked against each, on an event loop
	maxFileBytes   = 64 << 10
)

// secret is a line of the file.
type secret struct {
	key    []byte
	listed context.Context // ends when the line is removed
	remove context.CancelCauseFunc
}

// secretFile has the secrets of the last valid contents of a file.
type secretFile struct {
	name    string
	log     *slog.Logger
	current atomic.Pointer[[]*secret]
}

// ReadSecrets returns the secrets of a file. Empty lines and lines that begin with # do not count.
func ReadSecrets(file string) (keys [][]byte, _ error) {
	text, err := auth.ReadPrivate(file, maxFileBytes)
	if err != nil {
		return nil, fmt.Errorf("jwt_secret_file: %w", err)
	}
	for i, line := range bytes.Split(text, []byte("\n")) {
		switch key := bytes.TrimSpace(line); {
		case len(key) == 0 || key[0] == '#':
		case len(key) < minSecretBytes:
			return nil, fmt.Errorf("jwt_secret_file: %s:%d: the secret has %d bytes, and needs at least %d; create one with `openssl rand -hex 32`",
				file, i+1, len(key), minSecretBytes)
		default:
			keys = append(keys, key)
		}
	}
	if len(keys) == 0 || len(keys) > maxSecrets {
		return nil, fmt.Errorf("jwt_secret_file: %s has %d secrets, expected 1 to %d, one on each line", file, len(keys), maxSecrets)
	}
	return keys, nil
}

func (s *secretFile) reportReload(err error) {
	if err != nil {
		s.log.Error("cannot reload the secrets of end users; keeping the previous secrets", "error", err)
	}
}

func (s *secretFile) load() error {
	keys, err := ReadSecrets(s.name)
	if err != nil {
		return err
	}
	s.replace(keys)
	s.log.Info("audit", "event", "token secrets read", "secrets", len(keys), "file", s.name)
	return nil
}

// replace keeps the secrets that stay, so that only the watches of removed secrets end.
func (s *secretFile) replace(keys [][]byte) {
	var previous, next []*secret
	if p := s.current.Load(); p != nil {
		previous = *p
	}
	for _, key := range keys {
		if i := slices.IndexFunc(previous, func(old *secret) bool { return bytes.Equal(old.key, key) }); i >= 0 {
			next = append(next, previous[i])
			continue
		}
		added := &secret{key: key}
		added.listed, added.remove = context.WithCancelCause(context.Background())
		next = append(next, added)
	}
	s.current.Store(&next)
	for _, old := range previous {
		if !slices.Contains(next, old) {
			old.remove(errSecretRemoved)
		}
	}
}
