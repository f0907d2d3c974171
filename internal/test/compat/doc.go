// Package compat tests what the examples of the docs cannot show: that a catalog file and a feed
// file written for an earlier release keep their meaning, and that another module can name and
// construct every input of the documented Go packages.
package compat
