// Package render appends the JSON of HTTP responses to byte slices. It knows the results of package
// protocol, and nothing of HTTP, envelopes or backends.
//
// Each Append function renders one kind of result. Rankings and series also take Labels, which
// escapes the column names once per response, and may use a Memo, which caches the JSON of subjects
// and the decimals of numbers between responses.
//
// # Invariants
//
//   - Numbers are exactly what encoding/json prints for a float64. Strings are what it prints with
//     HTML escaping off: quotes, backslashes, control characters, U+2028 and U+2029 are escaped,
//     and invalid UTF-8 becomes U+FFFD.
//   - The output is the same with and without a Memo. Its keys are the bits of a number and the
//     address of an immutable Subject, so writes invalidate nothing.
//   - A ranking does not allocate once the Memo is warm and the destination has room.
package render
