package catalogfile

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// Options are the flags of `catalog apply`.
type Options struct {
	DryRun bool // only check the file and show the difference
	Prune  bool // remove the formulas and saved screens that the file lacks, in the tables that it lists
	Yes    bool // allow a shorter retention and a split placement, and let Prune reach all tables

	// OnApplied receives the catalog before and after a change. May be nil.
	OnApplied func(before, after []*protocol.Table)
}

// ErrUnconfirmed is returned for a change that needs Options.Yes.
var ErrUnconfirmed = errors.New("nothing was changed: confirm a shorter retention or a split placement with -yes")

// Fetch returns a cluster's catalog, including all acknowledged changes.
func Fetch(ctx context.Context, from *client.Client) ([]*protocol.Table, error) {
	var catalog protocol.Catalog
	err := destination.Patiently(ctx, func() error { return from.Catalog(ctx, &catalog, client.Linearizable()) })
	return catalog.Tables, err
}

// Apply prints how the file differs from a cluster's catalog, and then makes all changes or none.
func (f *File) Apply(ctx context.Context, to *destination.Remote, o Options, out io.Writer) error {
	before, err := Fetch(ctx, to.Client)
	if err != nil {
		return err
	}
	w, err := f.checkedWrite(ctx, to.Client, before, o, out)
	if err != nil {
		return f.locate(err)
	}
	after, err := engine.GrowTables(before, w)
	if err != nil {
		return f.locate(err)
	}
	if unlisted := f.unlisted(before); o.Prune && !o.Yes && len(unlisted) > 0 {
		fmt.Fprintf(out, "note: the file does not list the tables %q, so their formulas and saved screens stay; -yes prunes them too\n", unlisted)
	}
	d := compare(before, after)
	if d.empty() {
		fmt.Fprintln(out, "no changes")
		return nil
	}
	fmt.Fprint(out, d.text.String())
	risks, err := irreversible(ctx, to, before, after)
	if err != nil {
		return err
	}
	for _, risk := range risks {
		fmt.Fprintln(out, "!", risk)
	}
	switch {
	case o.DryRun:
		fmt.Fprintf(out, "dry run: %d to add, %d to change, %d to remove\n", d.added, d.changed, d.removed)
		return nil
	case len(risks) > 0 && !o.Yes:
		return ErrUnconfirmed
	}
	if err := to.PutTables(ctx, w); err != nil {
		return f.locate(err)
	}
	fmt.Fprintf(out, "applied: %d added, %d changed, %d removed\n", d.added, d.changed, d.removed)
	if err := f.verify(ctx, to.Client, o); err != nil {
		return fmt.Errorf("the file was applied, but the final check failed: %w", err)
	}
	if o.OnApplied != nil {
		o.OnApplied(before, after)
	}
	return nil
}

// checkedWrite returns the write for a catalog, or the error with which a node would reject it.
func (f *File) checkedWrite(ctx context.Context, c *client.Client, catalog []*protocol.Table, o Options, out io.Writer) (*protocol.PutTables, error) {
	w, err := f.write(catalog, o)
	if err != nil {
		return nil, err
	}
	s, err := openScratch(catalog)
	if err != nil {
		return nil, fmt.Errorf("copy the cluster's catalog: %w", err)
	}
	defer s.close()
	// Except in a dry run, the node checks the screens against its own subjects.
	if o.DryRun && slices.ContainsFunc(f.tables, func(t protocol.Table) bool { return len(t.Screens) > 0 }) {
		if err := s.copySubjects(ctx, c); errors.Is(err, protocol.ErrForbidden) {
			fmt.Fprintln(out, "note: the topics, tags and subjects in screens were not checked, which requires the role read")
		} else if err != nil {
			return nil, fmt.Errorf("copy the cluster's subjects: %w", err)
		}
	}
	return s.admit(w)
}

// verify reports a concurrent change that the write did not override, such as a new formula that
// it should have pruned.
func (f *File) verify(ctx context.Context, c *client.Client, o Options) error {
	catalog, err := Fetch(ctx, c)
	if err != nil {
		return err
	}
	w, err := f.write(catalog, o)
	if err != nil {
		return err
	}
	if wanted, err := engine.GrowTables(catalog, w); err != nil || !compare(catalog, wanted).empty() {
		return errors.New("another client changed the catalog at the same time; -dry-run shows the difference")
	}
	return nil
}
