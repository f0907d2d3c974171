package record

import (
	"context"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// HidesMissing reports whether a stored feed has the key hide-missing.
func HidesMissing(f *protocol.Feed) bool {
	d, err := ParseDefinition(f.Source)
	return err == nil && d.HideMissing
}

// HidingPeers returns the names of the other feeds that have the key hide-missing.
func (r *Record) HidingPeers(ctx context.Context) (names []string, err error) {
	feeds, err := r.Feeds(ctx)
	for i := range feeds {
		if f := &feeds[i]; f.Name != r.o.Name && HidesMissing(f) {
			names = append(names, f.Name)
		}
	}
	return names, err
}
