package replica

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net"
)

// Nodes with RaftOptions.Secret prove to each other that they know it, before anything else is
// read. The secret does not travel:
//
//	dialer   -> greeting of version 2, nonce:32
//	acceptor -> greeting, which may be a refusal that ends it, nonce:32
//	dialer   -> HMAC-SHA256(secret, "dialer" and all of the above):32
//	acceptor -> status:1 and, unless that is a refusal, HMAC-SHA256(secret, "acceptor" and all of the above):32
//
// Whoever can read and change what travels can take a connection over after that: only encryption
// keeps him from it.
const (
	provenVersion = 2
	nonceBytes    = 32
	macBytes      = sha256.Size

	labelDialer   = "kamaitachi replication: dialer"
	labelAcceptor = "kamaitachi replication: acceptor"

	// MinSecret is the least length of a secret, in bytes: guesses can be tried against what
	// travels.
	MinSecret = 32
	// MaxGreetings is how many connections may be greeting at once. One more closes the oldest: who
	// holds many open keeps no node out.
	MaxGreetings = 64
)

// transcript is what both sides prove with.
type transcript struct {
	secret []byte
	text   []byte
}

// mac returns the proof of one side.
func (t *transcript) mac(label string) []byte {
	h := hmac.New(sha256.New, t.secret)
	h.Write([]byte(label)) // a hash never fails
	h.Write(t.text)
	return h.Sum(nil)
}

// newNonce returns random bytes.
func newNonce() []byte {
	nonce := make([]byte, nonceBytes)
	rand.Read(nonce) // never fails: it ends the process instead
	return nonce
}

// readBytes reads so many bytes.
func readBytes(r io.Reader, n int) ([]byte, error) {
	b := make([]byte, n)
	_, err := io.ReadFull(r, b)
	return b, err
}

// challenge answers a greeting of version 2 and has its peer prove that it knows the secret.
func (s *stream) challenge(nc net.Conn, g greeting) error {
	theirs, err := readBytes(nc, nonceBytes)
	if err != nil {
		return err
	}
	answer, ours := s.own(statusWelcome), newNonce()
	answer.version = provenVersion
	hello := append(appendGreeting(nil, answer), ours...)
	if _, err := nc.Write(hello); err != nil {
		return err
	}
	t := transcript{s.secret, append(append(appendGreeting(nil, g), theirs...), hello...)}
	proof, err := readBytes(nc, macBytes)
	if err != nil {
		return err
	}
	if !hmac.Equal(proof, t.mac(labelDialer)) {
		_, err := nc.Write([]byte{statusUnproven})
		return errors.Join(ErrSecret, err)
	}
	_, err = nc.Write(append([]byte{statusWelcome}, t.mac(labelAcceptor)...))
	return err
}

// prove greets a node with the secret and returns its greeting.
func (s *stream) prove(nc net.Conn, address string, purpose byte) (greeting, error) {
	own, ours := s.own(purpose), newNonce()
	own.version = provenVersion
	hello := append(appendGreeting(nil, own), ours...)
	if _, err := nc.Write(hello); err != nil {
		return greeting{}, err
	}
	g, err := s.answer(nc, address)
	if err != nil {
		return g, err
	}
	theirs, err := readBytes(nc, nonceBytes)
	if err != nil {
		return g, fmt.Errorf("handshake with %s: %w", address, err)
	}
	t := transcript{s.secret, append(append(hello, appendGreeting(nil, g)...), theirs...)}
	if _, err := nc.Write(t.mac(labelDialer)); err != nil {
		return g, err
	}
	status, err := readBytes(nc, 1)
	if err != nil {
		return g, fmt.Errorf("handshake with %s: %w", address, err)
	}
	if g.word = status[0]; g.word != statusWelcome {
		return g, g.welcomed(address, s.cluster)
	}
	proof, err := readBytes(nc, macBytes)
	if err != nil {
		return g, fmt.Errorf("handshake with %s: %w", address, err)
	}
	if !hmac.Equal(proof, t.mac(labelAcceptor)) {
		return g, fmt.Errorf("%s is rejected: %w", address, ErrSecret)
	}
	return g, nil
}
