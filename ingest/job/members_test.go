package job

import (
	"context"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// olderTarget supports undo, but no conditions.
type olderTarget struct {
	destination.Target
	rejected, undoable int
}

func (o *olderTarget) PutSubjects(_ context.Context, w *protocol.PutSubjects) error {
	if w.Expected != 0 {
		o.rejected++
		return protocol.ErrUnsupported
	}
	if w.Import.Given() {
		o.undoable++
	}
	return nil
}

func TestMembersKeepTheirUndoWithoutConditions(t *testing.T) {
	older := &olderTarget{}
	target := &conditionalTarget{Target: older}
	sink := newImportIdentity([]string{"-"}).sink(target)
	for range 2 {
		if err := sink.PutSubjects(t.Context(), &protocol.PutSubjects{Expected: 1}); err != nil {
			t.Fatal(err)
		}
	}
	if older.rejected != 1 || older.undoable != 2 || target.rejected == nil {
		t.Errorf("%+v, with the reason %v", older, target.rejected)
	}
}
