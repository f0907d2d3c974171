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
// [IsMissing]. Optional fields have usable zero values, and a limit of [All] asks for all rows.
// A nil list of subjects or types is absent, and an empty list selects none.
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
// # Invariants
//
//   - A released message only gains fields, at its end. Each new field belongs to a feature that
//     both peers must announce in HELLO, because a decoder rejects fields that it does not know.
//   - Decoders do not trust their input. They check every declared length against the input and
//     against a limit before they allocate.
//   - A hand-written codec produces the same bytes as the wire tags of its message.
//
// # Files
//
// Read the files in this order:
//
//  1. value_*.go has the values inside messages, and msg_*.go has the message types. Begin with
//     value.go, msg.go, msg_query.go and msg_result.go.
//  2. operations.go has the table of operations, and errors.go has the error codes.
//  3. frame*.go has the framing and the headers.
//  4. cold_*.go is the tag-driven codec. Begin with cold_layout.go.
//  5. features.go negotiates new fields.
//  6. hot_*.go has the hand-written codecs. Begin with their primitives in hot_cursor.go,
//     hot_append.go and hot_fieldarray.go.
//  7. wholefloats.go lets both codecs read an integer from a float.
//
// In a response, the field Applied is the index of the last log entry that the result reflects. It
// travels in the header of the frame, and therefore has no wire tag.
//
// # Ownership
//
// A decoded request borrows: its strings point into its frame and are valid only as long as the
// frame is. Use strings.Clone to keep one. A decoded response owns everything that it holds. A
// Result that the engine filled borrows subjects and texts from an immutable root, which may be
// kept, and its IDs from the query, which may not.
package protocol
