package files

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/xuri/excelize/v2"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
)

func TestOpenPipeWarnsOfMixedCurrenciesOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := importPipe(t.Context(), t, nil)
		for _, text := range []string{pipeHeader + "X,2024,$1\n", "Y,2024,€2\n", "Z,2024,£3\n"} {
			io.WriteString(p, text)
			time.Sleep(2 * time.Second)
		}
		synctest.Wait()
		if len(p.warnings) != 1 || !strings.Contains(p.warnings[0], `mixed currencies in a ("$" and "€")`) {
			t.Errorf("warnings: %q", p.warnings)
		}
		p.Close()
		if err := <-p.done; err != nil {
			t.Error(err)
		}
	})
}

func TestNumberFormatsOfAWorkbookGiveCurrencies(t *testing.T) {
	for format, want := range map[string]string{
		`[$£-809]#,##0.00`: "[{0 £}]", `_("$"* #,##0.00_);_("$"* \(#,##0.00\)`: "[{0 $}]", `0.00\ "CHF"`: "[{0 CHF}]",
		`#,##0.00\ _€`: "[]", `[$-409]0.00`: "[]",
	} {
		book := excelize.NewFile()
		book.SetSheetRow("Sheet1", "A1", &[]any{"subject", "report_date", "a"})
		book.SetSheetRow("Sheet1", "A2", &[]any{600519, 20240102, 1.234})
		style, _ := book.NewStyle(&excelize.Style{CustomNumFmt: &format})
		book.SetCellStyle("Sheet1", "A2", "C2", style)
		data, _ := book.WriteToBuffer()
		f, err := Open(t.Context(), dataset.Stdin, data, dataset.SourceOptions{Create: true})
		if err != nil {
			t.Fatal(err)
		}
		var rec dataset.Record
		err = f.Next(&rec)
		if got := fmt.Sprint(rec.Report.Subject, rec.Report.Values, rec.Currencies); err != nil || got != "600519[1.234] "+want {
			t.Errorf("%s: %s, %v; want %s", format, got, err, want)
		}
		f.Close()
	}
}
