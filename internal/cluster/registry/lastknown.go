package registry

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
)

// maxLastKnown bounds the size of the last-known file, in bytes.
const maxLastKnown = MaxNodes * (MaxRecord + 1_024)

// lastKnownFile is the content of the file. It is only a hint for a start without etcd, so the file
// is not synced.
type lastKnownFile struct {
	// prefix of the cluster's keys; a list of another cluster is not used
	Cluster string   `json:"cluster"`
	Nodes   []Record `json:"nodes"`
	// Sum is the CRC-32C of the file with an empty Sum, as 8 hexadecimal digits. Files of older
	// versions have none. It keeps a flipped bit in an address from leading to another program.
	Sum string `json:"crc32c,omitempty"`
}

// format returns the text of the file.
func (l lastKnownFile) format() ([]byte, error) {
	l.Sum = ""
	text, err := json.Marshal(l)
	if err != nil {
		return nil, err
	}
	l.Sum = fmt.Sprintf("%08x", crc32.Checksum(text, crc32.MakeTable(crc32.Castagnoli)))
	return json.Marshal(l)
}

// SaveNodes writes a list to a file, unless path or the list is empty. It logs a failure.
func (r *Registry) SaveNodes(path string, nodes []Record) {
	if path == "" || len(nodes) == 0 {
		return
	}
	if err := r.writeLastKnown(path, nodes); err != nil {
		r.lines.Warn("keep list", "cannot save the last known nodes", "file", path, "error", err)
	}
}

func (r *Registry) writeLastKnown(path string, nodes []Record) error {
	text, err := lastKnownFile{Cluster: r.o.base(), Nodes: nodes}.format()
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	fresh := path + ".new"
	if err := os.WriteFile(fresh, text, 0o600); err != nil {
		return err
	}
	return os.Rename(fresh, path)
}

// LastKnown returns the list in the file of Options.LastKnown, nil if there is none that can be
// used. It is for programs that have not reached etcd yet.
func (r *Registry) LastKnown() []Record { return r.LoadNodes(r.o.LastKnown) }

// LoadNodes returns what SaveNodes wrote, or nil. It logs why an existing file cannot be used.
func (r *Registry) LoadNodes(path string) []Record {
	if path == "" {
		return nil
	}
	nodes, err := r.readLastKnown(path)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		r.lines.Warn("read list", "cannot load the last known nodes", "file", path, "error", err)
	}
	return nodes
}

func (r *Registry) readLastKnown(path string) ([]Record, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, maxLastKnown+1))
	if err != nil {
		return nil, err
	}
	if len(text) > maxLastKnown {
		return nil, fmt.Errorf("%w: the file has more than %d bytes", ErrRecord, maxLastKnown)
	}
	return decodeLastKnown(text, r.o.base())
}

// decodeLastKnown decodes the list of the cluster with the key prefix base.
func decodeLastKnown(text []byte, base string) ([]Record, error) {
	var file lastKnownFile
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields() // else a flipped bit in the name of Sum would disable the check
	if err := decoder.Decode(&file); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrRecord, err)
	}
	if _, err := decoder.Token(); !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("%w: unexpected data after the list", ErrRecord)
	}
	if again, err := file.format(); file.Sum != "" && (err != nil || !bytes.Equal(again, text)) {
		return nil, fmt.Errorf("%w: checksum mismatch", ErrRecord)
	}
	if file.Cluster != base {
		return nil, fmt.Errorf("%w: the file belongs to cluster %.80q, not to %s", ErrRecord, file.Cluster, base)
	}
	nodes := make(map[string]entry, min(len(file.Nodes), MaxNodes))
	for _, n := range file.Nodes {
		if err := n.Validate(); err != nil {
			return nil, err
		}
		nodes[n.ID] = entry{Record: n}
	}
	if len(nodes) > MaxNodes {
		return nil, fmt.Errorf("%w: %d, the maximum is %d", ErrTooMany, len(nodes), MaxNodes)
	}
	return sorted(nodes), nil
}
