package store

import (
	"errors"
	"log/slog"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// ReadTables returns the catalog of the closed store in dir, which it does not change.
func ReadTables(dir string, logger *slog.Logger) ([]protocol.Table, error) {
	st, err := Open(dir, Options{ReadOnly: true, Logger: logger})
	if err != nil {
		return nil, err
	}
	tables, err := st.Tables()
	return tables, errors.Join(err, st.Close())
}
