// Package redis runs Redis or Valkey as a peer of the benchmarks: a server for one run, its data,
// and dialects for the load generator that also drives a node, so that both are measured alike.
//
// The dialects GET a precomputed payload (Get), or rank hashes in a server-side script (Lua). Where
// there is a choice, they favor Redis.
package redis
