// Package redis runs Redis or Valkey as a peer of the benchmarks: a server for one run, its data,
// and dialects for the load generator that also drives a node, so that both are measured alike.
//
// The dialects GET a precomputed payload (Get), rank hashes in a server-side script (Lua), and page
// through a sorted set (Zset). Where there is a choice, they favor Redis.
package redis
