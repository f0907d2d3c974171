// Package compat checks that a program written against a release keeps working. Its tests compare
// the current tree with a baseline of each release, stored in testdata/VERSION. They fail if
// anything was removed or changed, and accept additions.
//
//	go.txt          the public Go packages, as Go declarations that apidiff compares
//	python.txt      modules, classes, signatures and constants of the Python client
//	typescript.txt  exports and types of the TypeScript client; make typescript-test compares them
//	commands.txt    commands and flags of all programs
//	config.txt      configuration keys, their defaults, and environment variables
//	routes.txt      statuses, response shapes and columns for the requests in requests.txt
//	metrics.txt     names, types and labels of metrics
//	columns.txt     the columns of the commands and Python calls in tables.txt
//	feeds.txt       what feeds.ini stores of the database in feeds.sql
//	endusers.txt    statuses and response shapes for the tokens and requests in tokens.txt
//	catalog.txt     the dump of a catalog after catalog.yaml is applied
//	local.txt       the node that Python's kamaitachi.local starts, and the names in its sample
//
// Programs read tables by position, so an added column counts as a change.
//
// scripts/record-release.sh records a baseline; it is never edited afterwards. A reported
// difference that breaks no program is listed, with the reason, in testdata/accepted.txt.
//
// Two more tests look ahead to the next release. Another module must be able to name and construct
// the type of every exported field and parameter. The packages in server and bench may gain an
// export only if testdata/exports.txt gives the reason.
package compat
