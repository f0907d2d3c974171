package record

import (
	"reflect"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestDefinitionSurvivesBeingStored(t *testing.T) {
	db, err := sqldb.Parse("postgres://app@db/my market")
	if err != nil {
		t.Fatal(err)
	}
	want := &Definition{Database: db, From: `"a b".c`, Map: `C:\maps\a.ini`, Slot: "s", MaxErrors: -1,
		Words: map[string]string{"query": "SELECT 'x\"'\n\t-- -from 日期\xff", "comma": "", "subject": "-", "date": "`a`"}}
	text := want.String()
	got, err := ParseDefinition(text)
	if err != nil || !reflect.DeepEqual(got, want) || protocol.CheckText(text) != nil {
		t.Errorf("%s: got %+v, %v", text, got, err)
	}
	for _, text := range []string{"", "a file", "file.csv", "postgres://db -from", "postgres://db -max-errors x"} {
		if _, err := ParseDefinition(text); err == nil {
			t.Errorf("%q was accepted", text)
		}
	}
}
