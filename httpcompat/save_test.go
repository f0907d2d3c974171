package httpcompat

import (
	"context"
	"strings"
	"sync"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// overtakenSave lets another client add two columns to the table "rows" right after the first
// write of reports.
type overtakenSave struct {
	*modelBackend
	once sync.Once
}

func (o *overtakenSave) Call(ctx context.Context, c operation.Call) (uint64, error) {
	applied, err := o.modelBackend.Call(ctx, c)
	if c.Op != protocol.OpPut {
		return applied, err
	}
	o.once.Do(func() {
		wider := protocol.Table{Name: "rows", Indicators: []protocol.Indicator{{ID: "c0"}, {ID: "c1"}}}
		if _, widenErr := o.calls().PutTables(ctx, &protocol.PutTables{Tables: []protocol.Table{wider}}); widenErr != nil {
			err = widenErr
		}
	})
	return applied, err
}

func TestASaveSucceedsIfAnotherHasJustAddedItsColumns(t *testing.T) {
	for _, values := range []string{"[7]", "[7,8]", "[7,8,9]"} {
		b := &overtakenSave{modelBackend: newModelBackend()}
		if _, err := b.calls().PutTables(t.Context(), &protocol.PutTables{Tables: []protocol.Table{{Name: "rows"}}}); err != nil {
			t.Fatal(err)
		}
		_, url := start(t, b, quiet())
		if r := send(t, "POST", url+"/data/v1/save?id=rows", `{"id":"a","data":{"1672502400":`+values+`}}`); !strings.Contains(r.body, `"code":200`) {
			t.Errorf("saving %s: %s", values, r.body)
		}
		if r := send(t, "GET", url+"/data/v1/get/a?table=rows", ""); !strings.Contains(r.body, `"1672502400":`+strings.TrimSuffix(values, "]")) {
			t.Errorf("after saving %s: %s", values, r.body)
		}
	}
}
