// Package schema declares each public concept of the catalog once: the settings of a table, the
// fields of indicators, formulas and calendars, and the codes of notices. The fields of a saved
// screen are in package screenoption, because they need the parser of dates.
//
// HTTP, catalog files, INI files, mappings, exports, imports and flags loop over these rows. The
// tests of this package generate the same lists for OpenAPI, Python and the console, and fail if a
// field of package protocol has no row. The store and the engine keep their own code.
package schema
