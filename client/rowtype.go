package client

import (
	"reflect"
	"slices"
	"sync"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// rowType describes a struct type whose values are rows. It is computed once for each type, so that
// calls do not pay for reflection, and is never modified.
type rowType struct {
	typ    reflect.Type
	fields []structField
	// with is what a query must request to get the attributes that have fields.
	with protocol.With
	// values names the columns of the other fields.
	values []string
	// guessing has one option, which tells a Client which of the values are guessed names.
	guessing []CallOption
}

// rowTypes maps a reflect.Type to its *rowType.
var rowTypes sync.Map

// rowTypeOf returns the description of a struct type. An error matches ErrStruct.
func rowTypeOf(t reflect.Type) (*rowType, error) {
	if known, ok := rowTypes.Load(t); ok {
		return known.(*rowType), nil
	}
	fields, err := fieldsOf(t)
	if err != nil {
		return nil, err
	}
	row := &rowType{typ: t, fields: fields}
	var guesses []string
	for _, f := range fields {
		with, isAttribute := withOf(f.column)
		row.with |= with
		if isAttribute {
			continue
		}
		row.values = append(row.values, f.column)
		if !f.tagged {
			guesses = append(guesses, f.column)
		}
	}
	row.values, row.guessing = slices.Clip(row.values), []CallOption{{guesses: guesses}}
	rowTypes.Store(t, row)
	return row, nil
}

// withGuesses returns the options for a request whose columns are named by the fields.
func (r *rowType) withGuesses(opts []CallOption) []CallOption {
	if len(opts) == 0 {
		return r.guessing
	}
	return slices.Concat(opts, r.guessing)
}
