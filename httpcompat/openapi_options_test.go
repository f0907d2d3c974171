package httpcompat

import (
	"bytes"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/data/screenoption"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// The lines of the options in each schema of a screen are generated: -update writes them.
func TestOpenAPIHasTheScreenOptions(t *testing.T) {
	types := map[string]string{"*protocol.Params": `"$ref": "#/components/schemas/Params"`,
		"*string": `"type": "string"`, "*bool": `"type": "boolean"`, "*int": `"type": "integer", "format": "int64"`,
		"*[]string": `"oneOf": [{"type": "string"}, {"type": "array", "items": {"type": "string"}}]`}
	var names, lines []string
	for _, o := range screenoption.All {
		typ, ok := types[fmt.Sprintf("%T", o.Field(new(protocol.Screen)))]
		if !ok {
			t.Fatalf("the option %s has a type that no front reads", o.Name)
		}
		help := strings.ReplaceAll(o.Help, "`", "")
		names, lines = append(names, o.Name), append(lines, fmt.Sprintf(`%q: {%s, "description": %q}`, o.Name, typ, strings.ToUpper(help[:1])+help[1:]))
	}
	line := `"(` + strings.Join(names, "|") + `)": \{.*\}`
	want := regexp.MustCompile(line+`(,\n +`+line+`)+`).ReplaceAllLiteral(descriptionV2, []byte(strings.Join(lines, ",\n     ")))
	if *update {
		if err := os.WriteFile("openapi-v2.json", want, 0o644); err != nil {
			t.Fatal(err)
		}
	} else if !bytes.Equal(descriptionV2, want) {
		t.Error("openapi-v2.json is out of date: go test ./httpcompat -run ScreenOptions -update")
	}
}
