package main

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"
)

func TestAnOverwrittenImportIsUndoneOnlyAfterTheNewerOne(t *testing.T) {
	t.Parallel()
	n := start(t)
	for _, price := range []int{29, 111, 222} {
		rows := fmt.Sprintf("subject,report_date,close\nA,2024-01-02,%d\n", price)
		run(t, rows, "import", "-create", "-table", "px", "-cadence", "day", "-addr", n.native, "-")
	}
	var imports struct{ Data []struct{ ID string } }
	ask(t, n.http+"/api/v2/imports", "", &imports)
	older, newer := imports.Data[1].ID, imports.Data[2].ID
	button := func(id string) string { return fmt.Sprintf("[data-undo=%q]", id) }

	p := browse(t, n.http, "#/data")
	p.do(chromedp.Click(button(older)))
	p.until(fmt.Sprintf(`document.querySelector(".imports .trouble")?.textContent.includes("the newer import %s (standard input")`, newer))
	for _, id := range []string{newer, older} {
		p.do(chromedp.Click(button(id)))
		p.click("Undo the import")
		p.until(fmt.Sprintf(`document.querySelector(%q) === null`, button(id)+", dialog, .trouble"))
	}
	var screen struct {
		Data []struct{ Data struct{ Close float64 } }
	}
	if ask(t, n.http+"/api/v2/screen", `{"table":"px","columns":["close"]}`, &screen); len(screen.Data) != 1 || screen.Data[0].Data.Close != 29 {
		t.Errorf("after both undos the rows are %+v, want a close of 29", screen.Data)
	}
}
