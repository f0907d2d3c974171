package s3

import (
	"slices"
	"testing"

	"github.com/minio/minio-go/v7"

	"github.com/kamaitachi/kamaitachi/internal/test/s3test"
)

func TestOnlyTheUploadsOfOneObjectAreAborted(t *testing.T) {
	opened, err := Open(Options{Location: s3test.Location, Endpoint: s3test.Start(t).Endpoint(), Region: s3test.Region,
		AccessKey: s3test.AccessKey, SecretKey: s3test.SecretKey})
	if err != nil {
		t.Fatal(err)
	}
	b := opened.(*bucket)
	c := minio.Core{Client: b.client.Load().Client}
	for _, name := range []string{"a", "ab"} {
		if _, err := c.NewMultipartUpload(t.Context(), b.name, b.prefix+name, minio.PutObjectOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	for range 2 { // the second finds none
		if err := b.AbortUploads(t.Context(), "a"); err != nil {
			t.Fatal(err)
		}
	}
	var left []string
	for upload := range c.ListIncompleteUploads(t.Context(), b.name, b.prefix, true) {
		left = append(left, upload.Key)
	}
	if !slices.Equal(left, []string{b.prefix + "ab"}) {
		t.Errorf("the uploads of %q remain", left)
	}
}
