package store

import (
	"encoding/binary"
	"fmt"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// The parts of a table record that hold display formats, formulas and saved screens (FORMAT.md).

func encodeFormats(t *protocol.Table) (data []byte) {
	for i := range t.Indicators {
		if format := t.Indicators[i].Format; format != "" {
			data = appendText(binary.AppendUvarint(data, uint64(i)), format)
		}
	}
	return data
}

func decodeFormats(r *reader, t *protocol.Table) {
	for len(r.b) > 0 {
		at, format := r.uvarint(), r.text()
		if at >= uint64(len(t.Indicators)) {
			r.fail(fmt.Errorf("position %d of %d indicators", at, len(t.Indicators)))
			return
		}
		t.Indicators[at].Format = format
	}
}

func encodeFormulas(t *protocol.Table) (data []byte) {
	for _, f := range t.Formulas {
		for _, text := range [...]string{f.ID, f.Expression, f.Title, f.Unit, f.Format, f.Topic} {
			data = appendText(data, text)
		}
	}
	return data
}

func decodeFormulas(r *reader, t *protocol.Table) {
	for len(r.b) > 0 && len(t.Formulas) < protocol.MaxFormulas {
		t.Formulas = append(t.Formulas,
			protocol.Formula{ID: r.text(), Expression: r.text(), Title: r.text(), Unit: r.text(), Format: r.text(), Topic: r.text()})
	}
}

func encodeFresh(t *protocol.Table) (data []byte) {
	for i := range t.Formulas {
		if fresh := t.Formulas[i].Fresh; fresh != "" {
			data = appendText(binary.AppendUvarint(data, uint64(i)), fresh)
		}
	}
	return data
}

func decodeFresh(r *reader, t *protocol.Table) {
	for len(r.b) > 0 {
		at, fresh := r.uvarint(), r.text()
		if at >= uint64(len(t.Formulas)) {
			r.fail(fmt.Errorf("position %d of %d formulas", at, len(t.Formulas)))
			return
		}
		t.Formulas[at].Fresh = fresh
	}
}

func encodeScreens(t *protocol.Table) (data []byte) {
	for i := range t.Screens {
		data = appendText(data, string(t.Screens[i].AppendTo(nil)))
	}
	return data
}

func decodeScreens(r *reader, t *protocol.Table) {
	for len(r.b) > 0 && len(t.Screens) < protocol.MaxSavedScreens {
		var s protocol.SavedScreen
		if err := s.Decode(r.view()); err != nil {
			r.fail(fmt.Errorf("saved screen %d: %w", len(t.Screens)+1, messageError(err)))
			return
		}
		t.Screens = append(t.Screens, s)
	}
}

// checkDefinitions returns an error for formulas and saved screens that could not be read back.
func checkDefinitions(t *protocol.Table) error {
	if len(t.Formulas) > protocol.MaxFormulas || len(t.Screens) > protocol.MaxSavedScreens {
		return fmt.Errorf("%d formulas and %d saved screens", len(t.Formulas), len(t.Screens))
	}
	for i := range t.Screens {
		if err := new(protocol.SavedScreen).Decode(t.Screens[i].AppendTo(nil)); err != nil {
			return err
		}
	}
	return nil
}
