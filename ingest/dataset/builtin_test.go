package dataset

import (
	"os"
	"testing"
)

func TestAFileWithTheNameOfABuiltInMappingNeedsAPath(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, name := range []string{"tushare", "tushare-daily"} {
		if err := os.WriteFile(name, []byte("[file]\nsubject = own\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for name, want := range map[string]string{"tushare": "ts_code", "tushare-daily": "ts_code", "./tushare": "own", "./tushare-daily": "own"} {
		m, err := LoadMapping(name)
		if err != nil {
			t.Fatal(err)
		}
		if got, _ := m.SubjectColumn(); got != want {
			t.Errorf("%s: the subject column is %s, want %s", name, got, want)
		}
	}
}
