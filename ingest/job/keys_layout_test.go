package job

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
)

func TestKeysInEachLayout(t *testing.T) {
	read := func(text string) (*subjectKeys, error) {
		path := filepath.Join(t.TempDir(), "keys.csv")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return readKeys(t.Context(), path, nil)
	}
	for _, text := range []string{
		"code,subject\n7,A\n8,B\n",
		"code,subject,\n7,A,\n8,B,\n",
		",,,\n,Our keys,,\n,code,,subject\n,7,,A\n,8,,B\n",
		"# Exported today\ncode,subject\n7,A\n8,B\n",
		"Subject,Code\nA,7\nB,8\n",
		",subject\n7,A\n8,B\n",
	} {
		s, err := read(text)
		if err != nil || !maps.Equal(s.keys, map[string]string{"7": "A", "8": "B"}) {
			t.Errorf("%q: %v, %v", text, s, err)
		}
	}
	for _, text := range []string{"code\n7\n", "code,subject,name\n7,A,Alder\n"} {
		if _, err := read(text); !errors.Is(err, dataset.ErrHeader) {
			t.Errorf("%q: %v", text, err)
		}
	}
}
