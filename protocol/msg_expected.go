package protocol

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
)

// FeatureExpectedSubjects is the HELLO feature of nodes that accept PutSubjects.Expected.
const FeatureExpectedSubjects = "expected_subjects"

// SubjectDigest returns the value for PutSubjects.Expected, which makes a write fail if the subject
// has changed. It hashes the subject's key, its initial topics and tags, and its dated versions.
//
// All lists must be in the order in which a node returns them. For a subject that does not exist,
// pass only its key. Digests are stored in the log, so their encoding must never change (SPEC.md).
func SubjectDigest(initial *Subject, dated []SubjectVersion) uint64 {
	text := appendDigestLists([]byte(initial.Key+"\n"), initial.Topics, initial.Tags)
	for i := range dated {
		v := &dated[i]
		text = fmt.Appendf(text, "%d\n%d\n%s\n%s\n%s\n%d\n",
			v.Effective.Seconds, v.Set, v.Name, v.Status, v.Category, v.FiscalYearEnd)
		text = appendDigestLists(text, v.Topics, v.Tags)
	}
	sum := sha256.Sum256(text)
	return binary.BigEndian.Uint64(sum[:])
}

func appendDigestLists(dst []byte, topics []string, tags []Tag) []byte {
	dst = fmt.Appendf(dst, "%d\n%d\n", len(topics), len(tags))
	for _, topic := range topics {
		dst = fmt.Appendf(dst, "%s\n", topic)
	}
	for _, tag := range tags {
		dst = fmt.Appendf(dst, "%s\n%s\n", tag.Kind, tag.Text)
	}
	return dst
}
