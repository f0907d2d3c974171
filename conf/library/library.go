// Package library holds the data of `kamaitachi catalog library`. It imports nothing; the package
// of the same name in ingest parses it.
package library

import _ "embed" // for the files below

// Roles lists the columns that formulas need, and the names under which vendors deliver them.
//
//go:embed roles.yaml
var Roles []byte

// Sets defines the formulas and screens in terms of roles.
//
//go:embed sets.yaml
var Sets []byte

// Checks defines the conditions under which the figures of a stock are doubtful.
//
//go:embed checks.yaml
var Checks []byte
