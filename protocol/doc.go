// Package protocol defines Kamaitachi's queries, writes, results and errors. An application fills
// in these types and passes them to package client, the Go SDK:
//
//	q := &protocol.Recent{View: protocol.View{Table: "finance"}, Subjects: []string{"33:000001"}, Limit: 4}
//	var r protocol.Result
//	err := c.Recent(ctx, q, &r)
//
// # Types for applications
//
//   - [Snapshot] ranks subjects at a date, [Period] reads their reports over a [Range], and
//     [Recent] reads their newest reports. Each has a [View], which selects the table and the
//     indicators, and fills a [Result].
//   - [Screen] filters and sorts subjects by expressions, and fills a [ScreenResult].
//   - [PutTables] creates a [Table], [Put] writes each [Report], and [PutSubjects] changes the
//     attributes of a [Subject].
//   - An [Error] is a node's rejection of a request. Match it with errors.Is against [ErrNotFound]
//     and the other sentinels.
//
// Dates are Unix seconds, and a day is its midnight in UTC; client.Day, client.OnDay and
// client.EndOfDay convert a time.Time. A missing value is [Missing], a NaN; test for it with
// [IsMissing]. Optional fields have usable zero values, and a limit of [All] asks for as many rows
// as a node allows.
//
// The rest of this comment is for those who work on the protocol itself.
//
// # Encoding
//
// Messages travel in length-prefixed msgpack frames (SPEC.md). Of this module, the package imports
// only internal/base.
//
// A message is an array of its fields, of which trailing defaults are omitted. The wire tags of its
// struct define the fields (cold_layout.go). Equal messages have equal bytes, because caches use
// them as keys and the log stores them.
//
// Most messages are cold: msgpack/v5 encodes and decodes them by their tags, so a new field is one
// tagged line. Decoding has three steps: checkBounds verifies every declared length and the depth
// against the input; the library reads the values; the decoder enforces types, ranges and limits.
//
// Hot messages determine the cost of a read or an import, and have hand-written codecs: frame
// headers, WatchEvent, Snapshot, Period, Recent, Execute, Result, ScreenResult, Put and Entry. A
// new field of one of them must be added to its codec too; tests compare the codecs with the tags.
//
// # Files
//
//	msg_*    message types
//	value_*  the values inside them
//	frame_*  framing and headers
//	cold_*   the tag-driven codec
//	hot_*    the hand-written codecs and their primitives
//
// operations.go has the table of operations, and features.go negotiates new fields.
//
// # Ownership
//
// A decoded request borrows: its strings point into its frame and are valid only as long as the
// frame is. Use strings.Clone to keep one. A decoded response owns everything that it holds. A
// Result that the engine filled borrows subjects and texts from an immutable root, which may be
// kept, and its IDs from the query, which may not.
package protocol
