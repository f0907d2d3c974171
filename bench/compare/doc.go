// Package compare measures a build against its peers, in ratios.
//
// Absolute figures vary on shared machines. Therefore a contest has sides (this build, and peers
// such as a bare echo, Redis or SQLite) that are measured in turn, round by round, in one run. Each
// of its lines relates two sides, or bounds a figure of one, and has a requirement and an aim. The
// median of the rounds decides.
//
// A contest is a declaration in a file of its own (p1.go, p2.go, ...). A lab starts the servers:
// nodes and bare peers as processes, redis-server, haproxy, sqlite3. The report lists what cannot
// be started as not measured, with the reason. It is written as text, Markdown, JSON and a web
// page.
package compare
