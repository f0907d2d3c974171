package httpcompat

import (
	"context"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/decode"
	"github.com/kamaitachi/kamaitachi/internal/data/dates"
	"github.com/kamaitachi/kamaitachi/internal/data/tableref"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// datesOf returns the converter for the table of a request, or nil if there is no such table. It
// reads on the server's behalf, since a user who may write need not be allowed to read.
func datesOf(ctx context.Context, r *request, op protocol.Op, m protocol.Message) (*dates.Table, error) {
	if err := r.backend.permit(ctx, op, m); err != nil {
		return nil, err
	}
	var c protocol.Catalog
	if err := r.backend.privileged().Catalog(ctx, &c); err != nil {
		return nil, err
	}
	table := tableref.Find(c.Tables, dates.TableName(c.Tables, m))
	if table == nil {
		return nil, nil
	}
	market, err := times.MarketOf(table)
	if err != nil {
		return nil, err
	}
	return &dates.Table{Info: table, Market: market, Backend: r.backend.privileged(), Midnights: r.route.mode.V2}, nil
}

// convertBounds converts the times that a read or a delete compares with stored dates, by the
// current catalog. It is for requests that cannot be repeated; the others use adaptRead. It clears
// the bounds, since an endpoint may run again on another worker.
func convertBounds(ctx context.Context, r *request, op protocol.Op, m protocol.Message, b *decode.Bounds) error {
	if !b.Given() && !b.Unix.Any() {
		return nil
	}
	table, err := datesOf(ctx, r, op, m)
	if table != nil {
		err = table.Convert(ctx, m, b)
	}
	*b = decode.Bounds{}
	return err
}

// convertRows converts the dates of the decoded reports.
func convertRows(ctx context.Context, r *request, w *protocol.Put) error {
	read := r.decoder.RowDates()
	if read == nil {
		return nil
	}
	table, err := datesOf(ctx, r, protocol.OpPut, w)
	if table == nil {
		return err
	}
	return table.Put(ctx, w, read)
}
