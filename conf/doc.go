// Package conf loads, checks and prints the configuration of a node or gateway, and the catalog for
// an empty store.
//
// One table describes every key: the keys methods of the sections (Server, Limits, ...). Parsing,
// errors for unknown keys and bad values, -print-config and docs/reference/configuration.md derive
// from it, so a new key is one field and one row. The code in cmd/internal/daemon then passes its
// value on to what it configures.
//
// A value comes from the first of these sources that has one: a -set flag, the environment
// (KAMAITACHI_SECTION_KEY), the file, the default. Config records the source.
//
// The shipped files are embedded, so that the program also works without its checkout: Load("")
// reads the built-in standalone.ini and LoadCatalog("") the built-in catalog.ini.
package conf
