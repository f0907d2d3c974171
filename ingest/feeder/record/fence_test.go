package record

import (
	"context"
	"errors"
	"testing"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// intercepted calls a function before each rename and change of the catalog.
type intercepted struct {
	Client
	before func(protocol.Fence) error
}

func (i intercepted) Rename(ctx context.Context, r *protocol.Rename, _ ...client.CallOption) (protocol.Removed, error) {
	if err := i.before(r.Fence); err != nil {
		return protocol.Removed{}, err
	}
	return i.Client.Rename(ctx, r)
}

func (i intercepted) PutTables(ctx context.Context, p *protocol.PutTables, _ ...client.CallOption) (uint64, error) {
	if err := i.before(p.Fence); err != nil {
		return 0, err
	}
	return i.Client.PutTables(ctx, p)
}

func TestRenamesAndCatalogChangesAreAlwaysFenced(t *testing.T) {
	for name, write := range map[string]func(w *Writer, from, to string) error{
		"rename": func(w *Writer, from, to string) error { return w.Rename(t.Context(), from, to) },
		"catalog": func(w *Writer, _, to string) error {
			return w.PutTables(t.Context(), &protocol.PutTables{Tables: []protocol.Table{{Name: to}}})
		},
	} {
		c := contest(t, "")
		w := c.claim()
		c.must(w.PutSubjects(t.Context(), &protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{{Subject: protocol.Subject{Key: "a"}}}}))
		c.must(write(w, "a", "b"))

		w.record.o.Client = intercepted{c.sdk, func(fence protocol.Fence) error {
			if !fence.Given() {
				t.Errorf("%s: a rejected write is repeated without its fence", name)
			}
			return protocol.ErrUnsupported
		}}
		if err := write(w, "b", "c"); !errors.Is(err, protocol.ErrUnsupported) {
			t.Errorf("%s, rejected by the cluster: %v", name, err)
		}

		w.record.o.Client = intercepted{c.sdk, func(protocol.Fence) error {
			c.claim()
			return nil
		}}
		if err := write(w, "b", "c"); !errors.Is(err, protocol.ErrCursorMismatch) {
			t.Errorf("%s, deposed: %v", name, err)
		}
	}
}
