package roster

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/cluster/registry"
)

// A connection has one exchange. The request has the form of a greeting between nodes
// (server/replica), with the purpose 4, zero ids, and a challenge in place of the address:
//
//	challenge  nonce:32 HMAC(secret, "request" nonce):32
//	response   "KAMAPEER" HMAC(secret, "response" challenge description):32 description as JSON
//
// Gateways have no secret. Without a valid challenge the response's HMAC is zero, so that strangers
// get nothing to test guesses against.
const (
	greetingMagic  = "KAMARAFT"
	responseMagic  = "KAMAPEER"
	nonceBytes     = 32
	challengeBytes = nonceBytes + sha256.Size
)

var requestHead = greetingMagic + "\x01\x04" + strings.Repeat("\x00", 32) + string(rune(challengeBytes))

// Errors of a peer that responds without a usable description.
var (
	errSecret   = errors.New("it has another secret; cluster.secret_file must have the same contents on all nodes")
	errSettings = errors.New("it does not use cluster.discovery = fixed, or only one side has [tls]")
	errPort     = errors.New("that is not the replication port of a node")
)

func mac(secret []byte, text string) []byte {
	h := hmac.New(sha256.New, secret)
	h.Write([]byte("kamaitachi roster: " + text)) // a hash never fails
	return h.Sum(nil)
}

func challengeOf(secret []byte, nonce string) string {
	return nonce + string(mac(secret, "request"+nonce))
}

func newChallenge(secret []byte) string {
	nonce := make([]byte, nonceBytes)
	rand.Read(nonce) // it never returns an error
	return challengeOf(secret, string(nonce))
}

func encodeResponse(d Description, secret []byte, challenge string) []byte {
	text, _ := json.Marshal(d) // it has only strings and booleans
	proof := make([]byte, sha256.Size)
	if len(challenge) == challengeBytes && hmac.Equal([]byte(challenge), []byte(challengeOf(secret, challenge[:nonceBytes]))) {
		proof = mac(secret, "response"+challenge+string(text))
	}
	return append(append([]byte(responseMagic), proof...), text...)
}

func readResponse(r io.Reader, secret []byte, challenge string) (d Description, err error) {
	head := make([]byte, len(responseMagic)+sha256.Size)
	n, err := io.ReadFull(r, head)
	switch magic := string(head[:len(responseMagic)]); {
	case n == 0:
		return d, fmt.Errorf("no response: %w", err)
	case magic == greetingMagic:
		return d, errSettings
	case magic != responseMagic:
		return d, errPort
	}
	var text json.RawMessage
	if err := json.NewDecoder(io.LimitReader(r, registry.MaxRecord)).Decode(&text); err != nil {
		return d, fmt.Errorf("read its description: %w", err)
	}
	if len(secret) > 0 && !hmac.Equal(head[len(responseMagic):], mac(secret, "response"+challenge+string(text))) {
		return d, errSecret
	}
	if err := json.Unmarshal(text, &d); err != nil || d.State == Opening { // it may not know its id yet
		return d, err
	}
	return d, d.Validate()
}
