package registry

import (
	"encoding/json"
	"fmt"
	"net"
)

// MaxRecord bounds the size of a record, in bytes. Larger ones are not decoded.
const MaxRecord = 16 << 10

// Record describes a node to the other nodes and to clients. Addresses are host:port as others dial
// them; "": none.
type Record struct {
	ID          string `json:"id"`                    // never changes
	Name        string `json:"name,omitempty"`        // server.service_name, for people
	Native      string `json:"native,omitempty"`      // native protocol
	HTTP        string `json:"http,omitempty"`        // JSON endpoints
	Replication string `json:"replication,omitempty"` // for other nodes only
	Admin       string `json:"admin,omitempty"`
	Role        string `json:"role,omitempty"` // "master" or "slave"; may be out of date
	Version     string `json:"version,omitempty"`
	Zone        string `json:"zone,omitempty"`
	ClusterID   string `json:"cluster_id,omitempty"` // "": the node is in no cluster yet
	Shard       int    `json:"shard,omitempty"`
	Shards      int    `json:"shards,omitempty"` // 0: the node is on the built-in log
}

// Validate returns an error for a record that others could not use. It wraps ErrRecord.
func (r Record) Validate() error {
	if !isPart(r.ID) {
		return fmt.Errorf("registry: %w: id %.80q", ErrRecord, r.ID)
	}
	for what, addr := range map[string]string{"native": r.Native, "http": r.HTTP, "replication": r.Replication, "admin": r.Admin} {
		if addr == "" {
			continue
		}
		if host, port, err := net.SplitHostPort(addr); err != nil || host == "" || port == "" || port == "0" {
			return fmt.Errorf("registry: %w: node %s: %s address %.80q, want host:port", ErrRecord, r.ID, what, addr)
		}
	}
	return nil
}

// Check returns why Register would reject the record: it is invalid, or too large.
func (r Record) Check() error {
	_, err := r.encode()
	return err
}

// encode returns the record as JSON.
func (r Record) encode() (string, error) {
	if err := r.Validate(); err != nil {
		return "", err
	}
	text, err := json.Marshal(r)
	if err != nil {
		return "", fmt.Errorf("registry: %w: node %s: %w", ErrRecord, r.ID, err)
	}
	if len(text) > MaxRecord {
		return "", fmt.Errorf("registry: %w: node %s: %d bytes, the maximum is %d", ErrRecord, r.ID, len(text), MaxRecord)
	}
	return string(text), nil
}

// decodeRecord decodes a record. It ignores fields that a later version adds.
func decodeRecord(text []byte) (Record, error) {
	if len(text) > MaxRecord {
		return Record{}, fmt.Errorf("registry: %w: %d bytes, the maximum is %d", ErrRecord, len(text), MaxRecord)
	}
	var r Record
	if err := json.Unmarshal(text, &r); err != nil {
		return Record{}, fmt.Errorf("registry: %w: %w", ErrRecord, err)
	}
	return r, r.Validate()
}
