package operation

import (
	"context"
	"errors"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// ReadPage is Read for one page of a cursor; "" = the first. It returns the cursor of the next
// page, or "".
func (h Handler) ReadPage(ctx context.Context, op protocol.Op, request protocol.Message, cursor string, response protocol.Message) (next string, err error) {
	var page protocol.PageResult
	if err := h.Read(ctx, protocol.OpPage, &protocol.Page{Op: op, Query: request.AppendTo(nil), Cursor: cursor}, &page); err != nil {
		return "", err
	}
	if err := response.Decode(page.Result); err != nil {
		return "", err
	}
	if r, ok := response.(*protocol.Result); ok {
		r.With &^= protocol.WithIDs // as in the response to the query itself
	}
	*Applied(response), *Stale(response) = page.Applied, page.Stale
	return page.Next, nil
}

// LacksCursor reports whether an error of ReadPage may be avoided by paging without a cursor.
func LacksCursor(err error) bool {
	return errors.Is(err, protocol.ErrTooLarge) || errors.Is(err, protocol.ErrExpired)
}
