package conf

import (
	"reflect"
	"strings"
	"testing"
	"unicode/utf16"
)

// asEditorsSave returns a text with other line ends and encodings.
func asEditorsSave(text string) map[string]string {
	crlf := strings.ReplaceAll(text, "\n", "\r\n")
	wide := []byte("\xff\xfe")
	for _, unit := range utf16.Encode([]rune(crlf)) {
		wide = append(wide, byte(unit), byte(unit>>8))
	}
	return map[string]string{
		"CR": strings.ReplaceAll(text, "\n", "\r"), "CRLF": crlf, "mixed": strings.Replace(text, "\n", "\r", 2),
		"BOM": "\xef\xbb\xbf" + crlf, "UTF-16": string(wide),
	}
}

func TestConfigurationWithCommentsInGBK(t *testing.T) {
	for _, mark := range []string{"", "\ufeff"} {
		text := mark + "; \xb6\xcb\xbf\xda\r[server]\rport = 24555 ; \xb6\xcb\xbf\xda\r"
		if c := mustLoad(t, text, LoadOptions{}); c.Server.Port != 24555 {
			t.Errorf("mark %q: port %d, want 24555", mark, c.Server.Port)
		}
	}
}

func TestConfigurationWithAnyLineEnds(t *testing.T) {
	for name, text := range asEditorsSave("; a node\n[server]\n  \nport = 24555\n") {
		if c := mustLoad(t, text, LoadOptions{}); c.Server.Port != 24555 {
			t.Errorf("%s: port %d, want 24555", name, c.Server.Port)
		}
	}
}

func TestCatalogWithAnyLineEnds(t *testing.T) {
	shipped, err := Shipped("catalog.ini")
	if err != nil {
		t.Fatal(err)
	}
	want, err := LoadCatalog("")
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range asEditorsSave(string(shipped)) {
		if got, err := LoadCatalog(writeFile(t, "catalog.ini", text)); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %d tables, %v; want those of the built-in catalog", name, len(got), err)
		}
	}
}
