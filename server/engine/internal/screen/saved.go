package screen

import (
	"cmp"
	"context"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// CheckSaved validates a screen that is about to be saved. It checks the request's fields, resolves
// the universe and compiles the expressions against rt, in which slot identifies the screen's
// table. It reads no reports. It does not check the cost, which depends on the data and is checked
// at each run.
func CheckSaved(rt *model.Root, slot int, q *protocol.Screen) error {
	// Use a private Service, so that the shared cache gets no programs of a catalog that may never
	// be published. The screen does not run, so it needs neither a column cache, limits nor the
	// current time.
	s := NewService(rt.Switches(), 0, 0, 0, 0).NewSession()
	s.Start(context.Background(), View{Root: rt, Host: fixedHost(0)})
	names := screenCatalog{rt, slot}
	_, _, pageErr := validate.Page(q.Offset, q.Limit, protocol.DefaultLimit, protocol.MaxLimit)
	err := cmp.Or(pageErr, validate.Instant("at", q.At), validate.Instant("known_at", q.KnownAt), CheckParams(q))
	if err != nil {
		return err
	}
	if _, err := s.universe.resolve(q); err != nil {
		return err
	}
	if _, err := s.compiler.compileScreen(q, names, &s.universe.budget); err != nil {
		return err
	}
	_, err = s.compiler.parseTopPer(&q.TopPer, names)
	return err
}
