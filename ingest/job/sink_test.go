package job

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// gatedTarget accepts only writes without undo.
type gatedTarget struct{ destination.Target }

func (gatedTarget) Put(_ context.Context, w *protocol.Put) error {
	if w.Undoable {
		return fmt.Errorf("%w: %w", importer.ErrNotWritten, protocol.ErrUnsupported)
	}
	return nil
}

func (gatedTarget) PutSubjects(_ context.Context, w *protocol.PutSubjects) error {
	if w.Import.Given() {
		return protocol.ErrUnsupported
	}
	return nil
}

func TestARejectedWriteIsNotRepeatedWithoutUndo(t *testing.T) {
	sink := newImportIdentity([]string{"-"}, nil).sink(gatedTarget{})
	if err := sink.Put(t.Context(), &protocol.Put{}); !errors.Is(err, protocol.ErrUnsupported) {
		t.Errorf("reports: %v", err)
	}
	if err := sink.PutSubjects(t.Context(), &protocol.PutSubjects{}); !errors.Is(err, protocol.ErrUnsupported) {
		t.Errorf("attributes: %v", err)
	}
	if sink.written.Load() {
		t.Error("the import counts as written")
	}
}
