package auth

import (
	"bytes"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
)

const (
	// secretBytes is how many random bytes a new secret of a cluster has, as hexadecimal digits.
	secretBytes = 32
	// minSecret is the least length of a secret, in bytes; maxSecretFile bounds its file.
	minSecret     = 32
	maxSecretFile = 4 << 10
)

// ErrSecret means that the file with the secret of a cluster is missing or too short, or that other
// users may read it.
var ErrSecret = errors.New("cluster secret")

// Secret returns the secret of a cluster in a file, without the space around it. If create is set
// and the file is not there it is made; of several nodes that start at once one makes it.
func Secret(file string, create bool) ([]byte, error) {
	text, err := ReadPrivate(file, maxSecretFile)
	if errors.Is(err, fs.ErrNotExist) && create {
		if err := makeSecret(file); err != nil {
			return nil, fmt.Errorf("%w: cannot create it: %w; set secret_file in [cluster] to another file", ErrSecret, err)
		}
		text, err = ReadPrivate(file, maxSecretFile)
	}
	switch text = bytes.TrimSpace(text); {
	case errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf("%w: %w; copy it from another node, or create one for all nodes: (umask 077; openssl rand "+
			"-hex 32 > %s)", ErrSecret, err, shellword.Quote(file))
	case err != nil:
		return nil, fmt.Errorf("%w: %w", ErrSecret, err)
	case len(text) < minSecret:
		return nil, fmt.Errorf("%w: %s has %d bytes, at least %d are needed: (umask 077; openssl rand -hex 32 > %s)", ErrSecret, file, len(text),
			minSecret, shellword.Quote(file))
	}
	return text, nil
}

// makeSecret makes a file with a new secret, unless another process has made it meanwhile. Nobody
// sees a part of it.
func makeSecret(file string) error {
	var random [secretBytes]byte
	rand.Read(random[:]) // never fails: it ends the process instead
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}
	beside := fmt.Sprintf("%s.%d", file, os.Getpid())
	defer os.Remove(beside)
	if err := os.WriteFile(beside, []byte(hex.EncodeToString(random[:])+"\n"), 0o600); err != nil {
		return err
	}
	if err := os.Link(beside, file); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return nil
}
