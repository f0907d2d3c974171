package clusterview

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// LongQueries returns the long queries on the nodes of a view that have responded, oldest first. It
// returns those that it has found together with the first error of another node.
func (a *Asker) LongQueries(ctx context.Context, v *View) (all []protocol.LongQuery, err error) {
	byID := map[string]protocol.LongQuery{} // a gateway repeats those of its nodes
	for _, addr := range v.responding {
		err = cmp.Or(err, a.with(ctx, addr, func(ctx context.Context, c *client.Client) error {
			list, err := c.LongQueries(ctx)
			for _, q := range list {
				byID[q.ID] = q
			}
			return err
		}))
	}
	return slices.SortedFunc(maps.Values(byID), func(a, b protocol.LongQuery) int { return cmp.Compare(b.Age, a.Age) }), err
}

// Cancel cancels a long query on the node that runs it.
func (a *Asker) Cancel(ctx context.Context, v *View, id string) error {
	var failed error
	for _, addr := range v.responding {
		found := false
		failed = cmp.Or(failed, a.with(ctx, addr, func(ctx context.Context, c *client.Client) (err error) {
			found, err = c.CancelQuery(ctx, id)
			return err
		}))
		if found {
			return nil
		}
	}
	if len(v.responding) == 0 {
		failed = v.Fault()
	}
	return cmp.Or(failed, fmt.Errorf("no node that responds runs the query %q; it may have ended, and kamaitachi top lists the others", id))
}

// with makes a request to one address.
func (a *Asker) with(ctx context.Context, addr string, request func(context.Context, *client.Client) error) error {
	ctx, cancel := context.WithTimeout(ctx, a.Timeout)
	defer cancel()
	c, done, err := a.connect(ctx, addr)
	if err != nil {
		return err
	}
	defer done()
	return request(ctx, c)
}
