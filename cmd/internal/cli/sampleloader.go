package cli

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/cmd/internal/daemon"
	"github.com/kamaitachi/kamaitachi/httpcompat"
	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/ingest/sample/bundled"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// offeringSample makes a node or a gateway offer the bundled filings at POST /api/v2/sample.
func offeringSample(serve daemon.Serve) daemon.Serve {
	return func(ctx context.Context, r *daemon.Running, s Streams) error {
		r.Sample = sampleLoader{}
		return serve(ctx, r, s)
	}
}

// sampleLoader imports the bundled filings into a running server, as an import that can be undone.
type sampleLoader struct{}

// Load implements httpcompat.Sample.
func (sampleLoader) Load(ctx context.Context, backend httpcompat.Caller) (int, error) {
	b := operation.Handler(backend.Call)
	var c protocol.Catalog
	if err := b.Catalog(ctx, &c); err != nil {
		return 0, err
	}
	at, err := destination.FindTable(c.Tables, "1")
	if err != nil {
		return 0, unfitCatalog(err)
	}
	table := *c.Tables[at]
	src, err := bundled.Reports(table)
	if err != nil {
		return 0, unfitCatalog(err)
	}
	sink := &backendSink{backend: b}
	rand.Read(sink.id[:]) // never fails: it ends the process instead
	sum, err := importer.Import(ctx, src, sink, importer.Options{Table: table})
	if err != nil {
		return sum.Written, err
	}
	return sum.Written, defineSample(ctx, sink, c.Tables, &table)
}

func unfitCatalog(err error) error {
	return protocol.Errorf(protocol.CodeBadRequest, "the sample data needs table 1 of the built-in catalog: %v", err)
}

// defineSample adds the sample's formulas and saved screens to a table. It replaces none.
func defineSample(ctx context.Context, to importer.Sink, tables []*protocol.Table, table *protocol.Table) error {
	mapping, err := dataset.LoadMapping(bundled.Name)
	if err != nil {
		return err
	}
	change := protocol.Table{Name: table.Name}
	change.Formulas = slices.DeleteFunc(mapping.Formulas(), func(f protocol.Formula) bool { return table.Formula(f.ID) != nil })
	change.Screens = slices.DeleteFunc(bundled.Screens(), func(s protocol.SavedScreen) bool {
		_, _, err := protocol.FindSaved(tables, s.Name)
		return err == nil
	})
	if err := to.PutTables(ctx, &protocol.PutTables{Tables: []protocol.Table{change}}); err != nil {
		return fmt.Errorf("the rows are imported, but not the formulas and saved screens: %w", err)
	}
	return nil
}

// sampleSource is the source of the sample in the list of imports.
const sampleSource = "sample data: " + bundled.Attribution

// backendSink writes an import through the backend of the HTTP API.
type backendSink struct {
	backend operation.Handler
	id      protocol.ImportID
}

// PutTables implements importer.Sink.
func (b *backendSink) PutTables(ctx context.Context, w *protocol.PutTables) error {
	_, err := b.backend.PutTables(ctx, w)
	return err
}

// PutSubjects implements importer.Sink.
func (b *backendSink) PutSubjects(ctx context.Context, w *protocol.PutSubjects) error {
	w.Import, w.Source = b.id, sampleSource
	_, err := b.backend.PutSubjects(ctx, w)
	return err
}

// Put implements importer.Sink.
func (b *backendSink) Put(ctx context.Context, w *protocol.Put) error {
	w.Import, w.Source, w.Undoable = b.id, sampleSource, true
	_, err := b.backend.Put(ctx, w)
	return err
}
