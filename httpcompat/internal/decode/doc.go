// Package decode turns the JSON bodies of HTTP requests into messages of package protocol.
//
// A Decoder scans the body with jsonscan, looks up each field in the table of its endpoint, and
// then reconciles the spellings that the API accepts. Errors are *protocol.Error with
// CodeBadRequest; those of the scan name the byte offset and the field.
//
// # Rules
//
//   - Queries, saves and subject updates match field names in any case, and skip unknown fields
//     (Decoder.Ignored). Screens, tables, deletes and renames reject unknown fields.
//   - null is the same as omitting the field. Of a repeated field the last one counts.
//   - A list is a JSON array of strings or one string; either is split at commas
//     (docs/internals/spec/semantics.md, rule 7).
//   - Two spellings of one field, such as ids and indicators, must agree.
//   - Invalid UTF-8 and unpaired surrogates become U+FFFD in Decoder.Query, and are errors
//     elsewhere.
//
// # Invariants
//
// A decoded message borrows from the body and from the Decoder, and is valid until the next call of
// the Decoder. A warm Decoder does not allocate for a valid query without unknown fields.
package decode
