package compare

// P8: queries while 1,000 reports a second are written, each by a durable write of its own.
var p8 = []*contest{
	whileWriting("P1 (scenario 3, no request ever repeated)", rankings),
	whileWriting("P2 (scenario 3, 10 requests repeating)", tenRankings),
	whileWriting("topic rankings at any offset", topics),
}

func whileWriting(what string, load shape) *contest {
	return &contest{
		id: "P8", what: what + ", 8 x 16, while 1,000 reports a second are written", more: 3,
		sides: []side{
			ours{shape: load, name: "while written", own: "written", writes: true},
			ours{shape: load, name: "quiet", own: "written"},
		},
		lines: []line{{of: throughput, a: "while written", b: "quiet", must: 0.8, aim: 0.9}},
	}
}
