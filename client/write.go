package client

import (
	"context"

	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Writes return once they are durable, with the applied index that shows them. Later reads of the
// same client see them on any node. Nothing of a request is changed or kept. One that is greater
// than the node accepts fails before anything is sent.
//
// The cluster carries a write out once, however often the client sends it. Where an error is
// Uncertain nevertheless, it is unknown whether the write took effect; writing the same again does
// no harm.

// Put writes reports into one table, all or none. A report replaces the stored one of its identity
// whole; with w.Keep = protocol.Merge it keeps the values of the columns that w.IDs does not name,
// and period and year where it says none. The node rejects rows that would not be stored as they
// are meant, such as two different rows of one report (docs/reference/writes.md).
func (c *Client) Put(ctx context.Context, w *protocol.Put, opts ...CallOption) (index uint64, err error) {
	w, err = c.onOwnDays(ctx, w, opts)
	if err != nil {
		return 0, err
	}
	err = c.withSpellings(ctx, w.Table, w.GuessedIDs, opts, func(s spellings) (err error) {
		index, err = write(ctx, c, s.inPut(w), nil, opts)
		return err
	})
	return index, err
}

// Delete removes all reports of subjects in a table.
func (c *Client) Delete(ctx context.Context, w *protocol.Delete, opts ...CallOption) (index uint64, err error) {
	return write(ctx, c, w, nil, opts)
}

// PutSubjects creates and changes subjects, all or none. It ignores the attributes that an
// update's Set does not name; UpdateSubjects derives Set from those that are filled in. Where w
// asks for it (Tell) w.Shadowed gets the subjects of which a dated version covers what was set.
func (c *Client) PutSubjects(ctx context.Context, w *protocol.PutSubjects, opts ...CallOption) (index uint64, err error) {
	if !w.Tell {
		return write(ctx, c, w, nil, opts)
	}
	return write(ctx, c, w, &w.Shadowed, opts)
}

// PutTables creates tables and appends indicators, all or none.
func (c *Client) PutTables(ctx context.Context, w *protocol.PutTables, opts ...CallOption) (index uint64, err error) {
	for i := 0; w != nil && i < len(w.Tables); i++ {
		for _, s := range w.Tables[i].Screens {
			if len(s.Screen.Filters) > 0 { // they nest too deeply for a node to decode and reject them
				return 0, failed(s.Check())
			}
			if err := checkSavedLists(&s); err != nil {
				return 0, err
			}
		}
	}
	return write(ctx, c, w, nil, opts)
}

// Remove deletes by condition: reports, whole subjects, an indicator, a table, or what an import
// created. With w.Dry it returns what would go. A delete of reports needs at least one subject in
// w.Subjects, or w.AllSubjects.
func (c *Client) Remove(ctx context.Context, w *protocol.Remove, opts ...CallOption) (done protocol.Removed, err error) {
	if err := checkRemoveScope(w); err != nil {
		return done, err
	}
	_, err = write(ctx, c, w, &done, opts)
	return done, err
}

// UndoImport removes what an import added, and restores what it changed or removed, except where
// later writes changed that again. If a newer import did so, it is rejected until that import has
// been undone. With dry it returns what it would do. Imports says which imports can be undone: the
// recent ones whose writes were all undoable (protocol.Put.Undoable).
func (c *Client) UndoImport(ctx context.Context, id protocol.ImportID, dry bool, opts ...CallOption) (protocol.Removed, error) {
	return c.Remove(ctx, &protocol.Remove{Kind: protocol.RemoveImport, Import: id, Undo: true, Dry: dry}, opts...)
}

// Rename gives a subject another key, in all tables, or with w.Join merges it into an existing one.
// With w.Dry it returns what would be moved.
func (c *Client) Rename(ctx context.Context, w *protocol.Rename, opts ...CallOption) (done protocol.Removed, err error) {
	_, err = write(ctx, c, w, &done, opts)
	return done, err
}

// AwaitSpread waits until all nodes of the cluster show the client's writes, so that other programs
// see them too. It waits for at most a second, and passes over nodes that it cannot reach. A
// program that writes and then exits should call it before Close.
func (c *Client) AwaitSpread(ctx context.Context) { c.t.Spread(ctx) }

func write[W any, P interface {
	*W
	protocol.WriteMessage
}](ctx context.Context, c *Client, w P, answer protocol.Message, opts []CallOption) (index uint64, err error) {
	index, err = transport.Write(ctx, c.t, w, answer, merge(opts))
	return index, failed(err)
}
