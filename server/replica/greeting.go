package replica

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"io"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/net/sniff"
)

// Every connection between nodes begins with a greeting from each side:
//
//	"KAMARAFT" version:1 purpose or status:1 cluster:16 node:16 length:1 native address
//
// It separates clusters that connect by mistake, and tells each side the address at which the other
// serves clients. The proof that follows in
// version 2 protects against attackers (proof.go).
const (
	greetingMagic   = "KAMARAFT"
	greetingVersion = 1
	idBytes         = 16
	greetingHead    = len(greetingMagic) + 2 + 2*idBytes + 1

	// maxAddress bounds an address in a greeting, in bytes.
	maxAddress = 255
)

// Purposes of a connection.
const (
	purposeRaft    = 1 // the library's own protocol
	purposeControl = 2 // see control.go
	purposeCopy    = 3 // see mend.go
	purposeRoster  = 4 // see internal/cluster/roster
)

// Statuses of an answer.
const (
	statusWelcome      = 0
	statusOtherCluster = 1
	statusUnsupported  = 2
	statusFull         = 3
	statusUnproven     = 4 // the peer does not know the secret, or did not prove it
	statusNoSecret     = 5 // it wants to prove a secret, and this node has none
	statusNeedsTLS     = 6 // it does not speak TLS, and this node does
)

type id [idBytes]byte

func (i id) String() string { return hex.EncodeToString(i[:]) }

func parseID(text string) (i id, err error) {
	raw, err := hex.DecodeString(text)
	if err != nil || len(raw) != idBytes {
		return i, fmt.Errorf("%q is not %d hexadecimal digits", text, 2*idBytes)
	}
	return id(raw), nil
}

type greeting struct {
	version       byte // 0: greetingVersion
	word          byte // purpose or status
	cluster, node id
	native        string
}

func appendGreeting(dst []byte, g greeting) []byte {
	dst = append(append(dst, greetingMagic...), max(g.version, greetingVersion), g.word)
	dst = append(append(dst, g.cluster[:]...), g.node[:]...)
	return append(append(dst, byte(len(g.native))), g.native...)
}

// readGreeting reads exactly one greeting.
func readGreeting(r io.Reader) (g greeting, err error) {
	head := make([]byte, greetingHead)
	if err := readMagic(r, head[:len(greetingMagic)]); err != nil {
		return g, err
	}
	if _, err := io.ReadFull(r, head[len(greetingMagic):]); err != nil {
		return g, err
	}
	rest := head[len(greetingMagic):]
	if g.version = rest[0]; g.version != greetingVersion && g.version != provenVersion {
		return g, fmt.Errorf("a peer uses handshake version %d, this node supports %d and %d", rest[0], greetingVersion, provenVersion)
	}
	g.word = rest[1]
	copy(g.cluster[:], rest[2:])
	copy(g.node[:], rest[2+idBytes:])
	native := make([]byte, rest[len(rest)-1])
	if _, err := io.ReadFull(r, native); err != nil {
		return g, err
	}
	g.native = string(native)
	return g, nil
}

// identifyBytes is how many bytes identify the protocol of a peer that sends no greeting, if
// anything does.
const identifyBytes = 5

// readMagic reads the beginning of a greeting. If the input is something else it returns a
// *foreignError at once, since the rest may never arrive.
func readMagic(r io.Reader, magic []byte) error {
	for n := 0; n < len(magic); {
		more, err := r.Read(magic[n:])
		n += more
		began := magic[:n]
		kind := sniff.Of(began)
		told := kind != sniff.None || n >= identifyBytes || bytes.HasSuffix(began, []byte{'\n'})
		switch {
		case !strings.HasPrefix(greetingMagic, string(began)) && (told || err != nil):
			return &foreignError{kind, began}
		case err == io.EOF && n > 0 && n < len(magic):
			return io.ErrUnexpectedEOF
		case err != nil && n < len(magic):
			return err
		}
	}
	return nil
}

// foreignError is the error of a peer that does not speak the protocol of nodes.
type foreignError struct {
	kind  sniff.Kind
	began []byte
}

// Error describes the peer that was dialled. Clients that connect to this port get another text.
func (f *foreignError) Error() string {
	return fmt.Sprintf("that is not the replication port of a node: it responds with %s, which begins with %q", f.kind, f.began)
}

// welcomed returns an error if the answer to a greeting was a refusal.
func (g greeting) welcomed(address string, cluster id) error {
	switch g.word {
	case statusWelcome:
		if g.cluster != cluster {
			return fmt.Errorf("%s is %w: %s, this node is in %s", address, ErrOtherCluster, g.cluster, cluster)
		}
		return nil
	case statusOtherCluster:
		return fmt.Errorf("%s rejects this node: it is %w: %s, this node is in %s", address, ErrOtherCluster, g.cluster, cluster)
	case statusFull:
		return fmt.Errorf("%s rejects this node: it has too many connections", address)
	case statusUnproven:
		return fmt.Errorf("%s rejects this node: %w; the file secret_file in [cluster] must be the same on all nodes", address, ErrSecret)
	case statusNoSecret:
		return fmt.Errorf("%s rejects this node: %w: it has none", address, ErrSecret)
	case statusNeedsTLS:
		return fmt.Errorf("%s rejects this node: it uses TLS; set cert_file and key_file in [tls] here too", address)
	}
	return fmt.Errorf("%s rejects this node with status %d", address, g.word)
}
