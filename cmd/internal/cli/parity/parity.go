// Package parity compares Kamaitachi with a running legacy server. It sends both the same seeded
// snapshot and period requests, which change no data.
//
// A model computes from the legacy database what each server should respond. If it expects the same
// of both, the request is ordinary, and the two responses must be equal. Otherwise the request
// provokes a difference of the Parity table, and each server must give exactly the response that
// the table describes. So a known difference never excuses another one.
//
// Read parity.go first, then differences.go, requests.go and the model.
package parity

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"

	"github.com/kamaitachi/kamaitachi/ingest/formats/sqlitedb"
)

// Options configure a comparison.
type Options struct {
	Database    string // the path of the legacy database
	Legacy, New Server
	Requests    int
	Seed        uint64
}

// Run compares the servers. An error means that the comparison could not be completed. Requests are
// sent one at a time, since the cache of the legacy server is not safe for concurrent use.
func Run(ctx context.Context, o Options) (*Report, error) {
	if o.Legacy.URL.Host == o.New.URL.Host && o.Legacy.URL.Path == o.New.URL.Path {
		return nil, fmt.Errorf("both servers have the address %s", &o.Legacy)
	}
	rows, err := sqlitedb.ReadLegacyRows(ctx, o.Database)
	if err != nil {
		return nil, err
	}
	db, err := newDatabase(rows)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(o.Legacy.connect(ctx), o.New.connect(ctx)); err != nil {
		return nil, err
	}
	report := &Report{options: o, rows: len(rows), subjects: len(db.subjects)}
	g := generator{database: db, random: rand.New(rand.NewPCG(o.Seed, 0))} //nolint:gosec // The requests must be repeatable.
	for n := range o.Requests {
		e := exchange{request: g.next(n)}
		if e.legacy.text, e.legacy.message, err = o.Legacy.ask(ctx, &e.request); err != nil {
			return nil, err
		}
		if o.Legacy.kamaitachi {
			return nil, fmt.Errorf("%s is Kamaitachi, not the legacy server", &o.Legacy)
		}
		if e.new.text, e.new.message, err = o.New.ask(ctx, &e.request); err != nil {
			return nil, err
		}
		report.add(db.judge(&e), &e)
	}
	return report, nil
}

// exchange is a request with the responses of both servers.
type exchange struct {
	request     request
	legacy, new side
}

// side is what one server has responded, and what it should have. Both texts are canonical.
type side struct{ text, message, expected string }

func (s *side) asExpected() bool { return s.text == s.expected }

// class is a kind of difference. The zero value stands for equal responses.
type class struct {
	name, text string
	unexpected bool
}

// judge fills in the expected responses of an exchange, and returns its class.
func (d *database) judge(e *exchange) class {
	q := &e.request
	e.legacy.expected, e.new.expected = model{d, legacyServer}.respond(q), model{d, newServer}.respond(q)
	switch {
	case !e.legacy.asExpected():
		return class{q.route() + " of the legacy server", "it differs from the database: check that the server has this file, and restart it " +
			"to empty its cache", true}
	case !e.new.asExpected() && e.new.message != "success":
		return class{q.route() + " rejected", "Kamaitachi rejects a request that it should serve", true}
	case !e.new.asExpected():
		return class{q.route() + " data", "Kamaitachi returns other data: import the database again, and follow the warnings", true}
	case e.legacy.text == e.new.text:
		return class{}
	}
	return d.provoked(e)
}

// provoked returns the first difference that matters to a request. Two differences can hide each
// other in one model, so the other model is tried too.
func (d *database) provoked(e *exchange) class {
	var hidden class
	for _, one := range differences {
		known := class{name: one.name, text: one.text}
		if (model{d, legacyServer &^ one.bit}).respond(&e.request) != e.legacy.expected {
			return known
		}
		if hidden.name == "" && (model{d, one.bit}).respond(&e.request) != e.new.expected {
			hidden = known
		}
	}
	return cmp.Or(hidden, class{name: "several differences", text: "no single row of the Parity table explains them, but the rows together do"})
}
