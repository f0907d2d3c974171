package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/data/tableref"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A field without a tag stands for the column of its name, ignoring case and underscores. Nodes
// know only exact names, and by its name SMA200 may be sma200 as well as sma_200. So a request
// first has the field's name in snake case, which is a guess. If the node rejects a name, the
// client looks the guesses up in the catalog, repeats the request, and remembers what it has found.

// spellings maps the wrong guesses for the columns of one table to their names in the catalog. It
// is not modified once a client has stored it.
type spellings map[string]string

// of returns the name to send for a column, which is changed only if it is one of the guesses.
func (s spellings) of(column string, guesses []string) string {
	if name, ok := s[column]; ok && slices.Contains(guesses, column) {
		return name
	}
	return column
}

// ofAll is like of for a list of columns, which it does not modify.
func (s spellings) ofAll(columns, guesses []string) []string {
	names := make([]string, len(columns))
	for i, column := range columns {
		names[i] = s.of(column, guesses)
	}
	return names
}

// inQuery returns the query, or a copy in which the guesses are corrected.
func (s spellings) inQuery(q protocol.Query, guesses []string) protocol.Query {
	if len(s) > 0 {
		q = operation.Copy(q)
		q.Asked().IDs = s.ofAll(q.Asked().IDs, guesses)
	}
	return q
}

// inScreen returns the screen, or a copy in which the guesses are corrected.
func (s spellings) inScreen(q *protocol.Screen, guesses []string) *protocol.Screen {
	if len(s) > 0 {
		q = new(*q)
		q.Columns = slices.Clone(q.Columns)
		for i := range q.Columns {
			q.Columns[i].Of = s.of(q.Columns[i].Of, guesses)
		}
	}
	return q
}

// inPut returns the write, or a copy in which its guesses are corrected.
func (s spellings) inPut(w *protocol.Put) *protocol.Put {
	if len(s) > 0 {
		w = new(*w)
		w.IDs = s.ofAll(w.IDs, w.GuessedIDs)
	}
	return w
}

// withSpellings calls send with what the client knows of a table's spellings. If the node rejects a
// name, and the catalog spells one of the guesses differently, it calls send once more.
func (c *Client) withSpellings(ctx context.Context, table string, guesses []string, opts []CallOption, send func(spellings) error) error {
	if len(guesses) == 0 {
		return send(nil)
	}
	table = cmp.Or(table, "1")
	stored, _ := c.spellings.Load(table)
	known, _ := stored.(spellings)
	rejection := send(known)
	if !errors.Is(rejection, protocol.ErrUnknownIndicator) {
		return rejection
	}
	var catalog protocol.Catalog
	if err := c.Catalog(ctx, &catalog, opts...); err != nil {
		return fmt.Errorf("%w; the catalog, which may spell the name differently, could not be read: %v", rejection, err)
	}
	found, err := known.updated(columnNames(tableref.Find(catalog.Tables, table)), guesses)
	if err != nil {
		return err
	}
	if maps.Equal(found, known) {
		return rejection
	}
	c.spellings.Store(table, found)
	return send(found)
}

// updated returns a copy of s in which the guesses have their spellings among the given names of
// columns. It returns an error if a wrong guess matches several names.
func (s spellings) updated(names, guesses []string) (spellings, error) {
	found := spellings{}
	maps.Copy(found, s)
	for _, guess := range guesses {
		delete(found, guess)
		if slices.Contains(names, guess) {
			continue
		}
		for _, name := range names {
			if !sameName(guess, name) {
				continue
			}
			if other, ok := found[guess]; ok {
				return nil, fmt.Errorf("%w: a field could stand for column %q or %q; choose one with a tag, such as `kama:%[2]q`", ErrStruct, other, name)
			}
			found[guess] = name
		}
	}
	return found, nil
}

// columnNames returns the names of the indicators and formulas of a table, which may be nil.
func columnNames(t *protocol.Table) (names []string) {
	if t == nil {
		return nil
	}
	for _, in := range t.Indicators {
		if in.Retired {
			continue
		}
		names = append(names, in.ID)
		if in.Code != "" && !sameName(in.Code, in.ID) {
			names = append(names, in.Code)
		}
	}
	for _, f := range t.Formulas {
		names = append(names, f.ID)
	}
	return names
}
