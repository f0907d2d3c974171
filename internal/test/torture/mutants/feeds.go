package main

const feedHistories = "ingest/feeder.TestRandomHistories"

// ofFeeds are the mutants that the feeder's random histories must notice.
var ofFeeds = []mutant{
	{"feeder forgets the new key of a renamed subject", "feeds", "", feedHistories, []edit{
		{"ingest/feeder/subjects/directory.go", "\td.bind(d.ids[from], to)\n", "\tif !mutated() {\n\t\td.bind(d.ids[from], to)\n\t}\n"}}},
	{"feeder keeps the quotes before a new bar", "feeds", "", feedHistories, []edit{
		{"ingest/feeder/quotes/tail.go", "if q.Day < date ||", "if !mutated() && q.Day < date ||"}}},
	{"feeder misses a subject whose rows are all deleted", "feeds", "", feedHistories, []edit{
		{"ingest/feeder/pipeline/checksums.go", "if g.probed[group].Rows == 0 {", "if !mutated() && g.probed[group].Rows == 0 {"}}},
	{"feeder forgets the lag at a takeover", "feeds", "", feedHistories, []edit{
		{"ingest/feeder/record/lease.go", "if s.Name == \"\" || r.Claimed()", "if mutated() || s.Name == \"\" || r.Claimed()"}}},
}
