package protocol

import (
	"encoding/binary"
	"errors"
	"fmt"
)

// FeatureShards is the feature of HELLO for Table.Placement, for the log and the shards in
// ClusterStatus, and for backups of a cluster with several shards.
const FeatureShards = "shards"

// Placement says which nodes hold the reports of a table.
type Placement uint8

// These are the placements. In a response, a table with the default has PlacementUnknown.
const (
	// PlacementUnknown is the default, which is everywhere. In a PutTables, it leaves the placement
	// unchanged.
	PlacementUnknown Placement = iota
	// PlacementEverywhere means that every node has all reports.
	PlacementEverywhere
	// PlacementSplit means that each shard has only the reports of its own subjects.
	PlacementSplit
)

var placementNames = []string{"", "everywhere", "split"}

// String returns "everywhere", "split", or "" for PlacementUnknown.
func (p Placement) String() string { return nameOf(placementNames, p) }

// ParsePlacement parses "everywhere" or "split".
func ParsePlacement(name string) (Placement, error) {
	return parseName[Placement](placementNames, name, "everywhere or split")
}

// MarshalText returns the name.
func (p Placement) MarshalText() ([]byte, error) { return []byte(p.String()), nil }

// UnmarshalText parses the name.
func (p *Placement) UnmarshalText(name []byte) (err error) {
	*p, err = ParsePlacement(string(name))
	return err
}

// Each subject is assigned to one of a fixed number of hash slots, and each slot belongs to one
// shard.
const (
	Slots     = 1_024
	MaxShards = Slots
)

// SlotOf returns the slot of a new subject with the given key. A renamed subject keeps its slot.
// Stored data depends on this function, so it must never change.
//
// The hash is FNV-1a, followed by the finalizer of SplitMix64, because keys often differ in only a
// few bits.
func SlotOf(key string) uint16 {
	h := uint64(14695981039346656037)
	for i := range len(key) {
		h = (h ^ uint64(key[i])) * 1099511628211
	}
	h = (h ^ h>>30) * 0xbf58476d1ce4e5b9
	h = (h ^ h>>27) * 0x94d049bb133111eb
	return uint16((h ^ h>>31) % Slots)
}

// Share describes which part of the split tables a node holds. The zero value means that the node
// holds everything.
type Share struct {
	// Shard is the node's shard, numbered from 0, and Shards is the number of shards.
	Shard, Shards int
	// Owners holds the shard of each slot. It may be empty if there is only one shard.
	Owners []uint16
}

// NewShare returns the share of a shard when the slots are assigned to the shards round-robin.
func NewShare(shard, shards int) Share {
	s := Share{Shard: shard, Shards: shards}
	for slot := 0; shards > 1 && slot < Slots; slot++ {
		s.Owners = append(s.Owners, uint16(slot%shards))
	}
	return s
}

// Split reports whether the cluster has more than one shard.
func (s *Share) Split() bool { return s.Shards > 1 }

// Owner returns the shard of a slot.
func (s *Share) Owner(slot uint16) int {
	if !s.Split() {
		return 0
	}
	return int(s.Owners[slot])
}

// Validate returns an error if the share is out of range or inconsistent.
func (s *Share) Validate() error {
	switch {
	case s.Shards < 0 || s.Shards > MaxShards:
		return fmt.Errorf("found %d shards, expected 1 to %d", s.Shards, MaxShards)
	case s.Shard < 0 || s.Shard >= max(s.Shards, 1):
		return fmt.Errorf("found shard %d, expected 0 to %d", s.Shard, max(s.Shards, 1)-1)
	case len(s.Owners) != Slots && (s.Split() || len(s.Owners) > 0):
		return fmt.Errorf("found a map of %d slots, expected %d", len(s.Owners), Slots)
	}
	for slot, owner := range s.Owners {
		if int(owner) >= s.Shards {
			return fmt.Errorf("slot %d belongs to shard %d, but there are %d shards", slot, owner, s.Shards)
		}
	}
	return nil
}

// shareVersion is the version of the stored form of a Share.
const shareVersion = 1

// AppendTo appends the stored form of the share. It is a version byte, followed by the shard, the
// number of shards and the owners, each as a big-endian 16-bit number.
func (s *Share) AppendTo(dst []byte) []byte {
	dst = binary.BigEndian.AppendUint16(append(dst, shareVersion), uint16(s.Shard))
	dst = binary.BigEndian.AppendUint16(dst, uint16(s.Shards))
	for _, owner := range s.Owners {
		dst = binary.BigEndian.AppendUint16(dst, owner)
	}
	return dst
}

// Decode reads and validates the stored form.
func (s *Share) Decode(b []byte) error {
	const header = 5
	switch {
	case len(b) > 0 && b[0] != shareVersion:
		return fmt.Errorf("the slot map has version %d; this program supports %d", b[0], shareVersion)
	case len(b) < header || len(b)%2 == 0:
		return errors.New("the slot map is truncated")
	}
	*s = Share{Shard: int(binary.BigEndian.Uint16(b[1:])), Shards: int(binary.BigEndian.Uint16(b[3:]))}
	for b = b[header:]; len(b) > 0; b = b[2:] {
		s.Owners = append(s.Owners, binary.BigEndian.Uint16(b))
	}
	return s.Validate()
}
