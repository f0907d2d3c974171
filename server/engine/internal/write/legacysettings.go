package write

import (
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// This file has the settings of a table that was migrated from the legacy server.

// localMidnightsAfter returns the flag LocalMidnights that a table has after a write.
func localMidnightsAfter(t, by *protocol.Table) bool {
	return by.LocalMidnights || t.LocalMidnights && !by.NoLocalMidnights
}

// setLocalMidnights applies the flag of a write to a table that has its new market zone.
func setLocalMidnights(t, by *protocol.Table) error {
	if by.LocalMidnights && by.NoLocalMidnights {
		return validate.BadRequest("local_midnights is both set and cleared")
	}
	t.LocalMidnights = localMidnightsAfter(t, by)
	if t.LocalMidnights && t.MarketZone == "" {
		return validate.BadRequest("local_midnights requires a market zone; set both, or clear both")
	}
	return nil
}

// setRowsTables applies the setting RowsTable of a write. c is the catalog after the rest of the
// write, so that a write may create the table that it names. The written tables of c are copies.
func setRowsTables(c *model.Catalog, p *protocol.PutTables) error {
	for i := range p.Tables {
		by := &p.Tables[i]
		if by.RowsTable == "" {
			continue
		}
		slot, _ := c.Find(by.Name)
		t := c.Table(slot)
		if by.RowsTable == protocol.NoSetting {
			t.RowsTable = ""
			continue
		}
		rows, found := c.Find(by.RowsTable)
		switch {
		case t.Number != 1:
			return validate.BadRequest("table %q: rows_table is a setting of table 1", t.Name)
		case !found:
			return validate.BadRequest("table %q: rows_table names the unknown table %.80q; create that table first", t.Name, by.RowsTable)
		case rows == slot:
			return validate.BadRequest("table %q: rows_table must name another table; none clears it", t.Name)
		}
		t.RowsTable = c.Table(rows).Name
	}
	return nil
}

// checkNotRowsTable rejects deleting the table to which table 1 sends the routes of /data/v1.
func checkNotRowsTable(c *model.Catalog, slot int) error {
	first, found := c.Find("1")
	if !found || c.Table(first).RowsTable != c.Table(slot).Name {
		return nil
	}
	return validate.BadRequest("table %q has the rows of /data/v1; clear the setting of table 1 first (kamaitachi catalog set -rows-table none)",
		c.Table(slot).Name)
}
