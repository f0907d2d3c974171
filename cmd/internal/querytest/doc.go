// Package querytest has the tests of query rules as text, in the format of cockroachdb/datadriven.
// Each file of testdata runs on one node, on a node short of memory and on three shards, and all
// must print the same. The directives are:
//
//	load table=NAME [FLAG=VALUE ...]   imports the CSV lines that follow, with these flags of import
//	run                                runs the command line that follows, and expects its output
//	pipe                               is like run, but the lines after the first are the standard input
//
// go test ./cmd/internal/querytest -rewrite writes the output of the one node into the files.
package querytest
