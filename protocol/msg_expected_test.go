package protocol

import (
	"crypto/sha256"
	"encoding/binary"
	"testing"
)

func TestSubjectDigestFollowsTheSpecification(t *testing.T) {
	got := SubjectDigest(&Subject{Key: "A", Name: "not covered", Topics: []string{"x", "y"}},
		[]SubjectVersion{{Effective: At(86400), Set: FieldName | FieldTags, Name: "N", Tags: []Tag{{Kind: "k", Text: "v"}}}})
	sum := sha256.Sum256([]byte("A\n2\n0\nx\ny\n" + "86400\n33\nN\n\n\n0\n0\n1\nk\nv\n"))
	if want := binary.BigEndian.Uint64(sum[:]); got != want {
		t.Errorf("digest %#x, want %#x", got, want)
	}
}
