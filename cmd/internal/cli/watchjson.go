package cli

import (
	"encoding/json"
	"io"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// eventLine is a line of `kamaitachi watch` in NDJSON. Its fields are named as in Server-Sent
// Events, and its rows are those of `kamaitachi screen -o json`.
type eventLine struct {
	Event    string            `json:"event"`
	Index    uint64            `json:"index"`
	Total    int               `json:"total"`
	Kept     int               `json:"kept"`
	Universe int               `json:"universe"`
	LeftOut  int               `json:"left_out,omitempty"`
	Renamed  map[string]string `json:"renamed,omitempty"`
	Data     []json.RawMessage `json:"data,omitzero"`
	Changes  []changeLine      `json:"changes,omitzero"`
	Stale    staleLine         `json:"stale,omitzero"`
}

type staleLine struct {
	Code    string `json:"code"`
	Since   int64  `json:"since"`
	Message string `json:"message"`
}

type changeLine struct {
	Subject string          `json:"subject"`
	Entered bool            `json:"entered,omitzero"`
	Left    bool            `json:"left,omitzero"`
	Moved   bool            `json:"moved,omitzero"`
	Changed bool            `json:"changed,omitzero"`
	From    *int            `json:"from,omitzero"`
	To      *int            `json:"to,omitzero"`
	Row     json.RawMessage `json:"row,omitzero"`
}

// writeEvent writes an event as one line.
func writeEvent(w io.Writer, e *client.WatchEvent) (err error) {
	line := eventLine{Index: e.Index, Total: e.Page.Total, Kept: e.Page.Kept, Universe: e.Page.Universe, LeftOut: e.Page.LeftOut,
		Stale: staleLine(e.Stale)}
	g := pageGrid(e.Page)
	if e.Reset {
		line.Event, line.Data = protocol.WatchPage.String(), make([]json.RawMessage, len(g.rows))
		line.Renamed = map[string]string{}
		for _, r := range e.Page.Renamed {
			line.Renamed[r.From] = r.To
		}
	} else {
		line.Event, line.Changes = protocol.WatchChange.String(), make([]changeLine, len(e.Changes))
	}
	for i := range line.Data {
		if line.Data[i], err = g.rowJSON(i); err != nil {
			return err
		}
	}
	for i, c := range e.Changes {
		to := &line.Changes[i]
		*to = changeLine{Subject: c.Subject, Entered: c.Entered, Left: c.Left, Moved: c.Moved, Changed: c.Changed}
		if !c.Entered {
			to.From = &c.From
		}
		if !c.Left {
			to.To = &c.To
		}
		if c.Entered || c.Changed {
			if to.Row, err = g.rowJSON(c.To); err != nil {
				return err
			}
		}
	}
	return json.NewEncoder(w).Encode(&line)
}
