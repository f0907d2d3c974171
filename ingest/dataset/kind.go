package dataset

import (
	"fmt"

	"github.com/kamaitachi/kamaitachi/internal/data/filekind"
)

// checkKind refuses a file that is not text with rows, whatever its name is.
func checkKind(head []byte) error {
	switch {
	case filekind.IsSQLite(head):
		return fmt.Errorf("%w: it is a SQLite database, not CSV; pass it as an uncompressed file, not on standard input, with "+
			"-format sqlite",
			ErrFormat)
	case filekind.IsSQL(head):
		return fmt.Errorf("%w: it is SQL, not CSV; %s", ErrFormat, filekind.SQLAdvice)
	}
	if kind, advice := filekind.NotText(head); kind != "" {
		return fmt.Errorf("%w: it is %s; %s", ErrFormat, kind, advice)
	}
	return nil
}
