package replication

import (
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
)

func TestADirectConnectionMayStayIdle(t *testing.T) {
	db, err := sqldb.Parse(dbtest.StartPostgres(t).PostgresDatabase(t).URL + "?idle_session_timeout=1h")
	if err != nil {
		t.Fatal(err)
	}
	c, err := connectControl(t.Context(), db)
	if err != nil {
		t.Fatal(err)
	}
	defer c.close()
	c.settings = nil // the query sees the settings that apply between transactions
	if rows, err := c.query(t.Context(), "SHOW idle_session_timeout"); err != nil || rows[0][0] != "0" {
		t.Errorf("the timeout is %v: %v", rows, err)
	}
}
