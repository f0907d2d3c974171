package catalogfile

import (
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestACatalogWithHiddenFormulasNamesThePermission(t *testing.T) {
	_, err := openScratch([]*protocol.Table{
		{Number: 1, Name: "px", Formulas: []protocol.Formula{{ID: "pe", Expression: "1 / f.earnings_ttm"}}},
		{Number: 2, Name: "f"},
	})
	if err == nil || !strings.Contains(err.Error(), "needs the role admin") {
		t.Errorf("got %v", err)
	}
}
