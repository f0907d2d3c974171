package store

import (
	"errors"
	"reflect"
	"testing"
)

func FuzzImportTables(f *testing.F) {
	f.Add(appendImportTables(nil, ImportTables{{1}: {1, 1 << 31}, {2}: {7}}))
	f.Add([]byte{importTablesVersion, 1, 0})
	f.Fuzz(func(t *testing.T, value []byte) {
		all, err := decodeImportTables(value)
		if errors.Is(err, ErrDamaged) || errors.Is(err, ErrFormat) {
			return
		}
		if again, againErr := decodeImportTables(appendImportTables(nil, all)); err != nil || !reflect.DeepEqual(again, all) {
			t.Errorf("%v (%v) became %v (%v)", all, err, again, againErr)
		}
	})
}
