package check

import (
	"context"
	"errors"
	"fmt"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// DefinitionRemedy says what to do about a definition that RejectedDefinitions returns.
const DefinitionRemedy = "correct it in the file of kamaitachi catalog dump, and run kamaitachi catalog apply"

// Screener runs screens.
type Screener interface {
	Screen(context.Context, *protocol.Screen, *protocol.ScreenResult) error
}

// noSubject is the key of a universe that is practically empty, so that a screen of it is only
// compiled.
const noSubject = "kamaitachi:none"

// RejectedDefinitions returns a description of each formula and saved screen of a table that the
// node refuses to run. An earlier release may have stored such definitions. It leaves out those
// that the user may not run.
func RejectedDefinitions(ctx context.Context, source Screener, t *protocol.Table) (rejected []string, err error) {
	try := func(name string, q protocol.Screen) {
		if err != nil {
			return
		}
		q.Table, q.Topic, q.Selection, q.Subjects = t.Name, "", protocol.Selection{}, []string{noSubject}
		switch failure := source.Screen(ctx, &q, new(protocol.ScreenResult)); {
		case errors.Is(failure, protocol.ErrBadRequest):
			rejected = append(rejected, fmt.Sprintf("%s of table %s does not run: %v", name, t.Name, failure))
		case !unreadable(failure) && !errors.Is(failure, protocol.ErrTooLarge):
			err = failure
		}
	}
	for _, f := range t.Formulas {
		try("the formula "+f.ID, protocol.Screen{Columns: []protocol.ScreenColumn{{Of: f.ID}}})
	}
	for i := range t.Screens {
		try("the saved screen "+t.Screens[i].Name, t.Screens[i].Screen)
	}
	if err != nil {
		return rejected, fmt.Errorf("the formulas and saved screens of table %s were not checked: %w", t.Name, err)
	}
	return rejected, nil
}
