package parquetfile

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/format"
	"github.com/pierrec/lz4/v4"
)

// checkCodec returns an error for a compression codec that cannot be read.
func checkCodec(codec format.CompressionCodec) error {
	if codec == format.LZO || codec < 0 || codec > format.Lz4Raw {
		return fmt.Errorf("%w: it is compressed with %s; write the file with snappy or zstd", ErrUnsupported, codec)
	}
	return nil
}

// decompress returns the content of a page, which must have the size that its header declares. It
// may reuse the memory of dst.
func decompress(codec format.CompressionCodec, dst, src []byte, size int) (_ []byte, err error) {
	if size < 0 {
		return nil, errPageSize
	}
	dst = slices.Grow(dst[:0], size)[:size]
	switch {
	case size == 0: // writers disagree on whether nothing is compressed
	case codec == format.Lz4 && hadoopLZ4(dst, src):
	case codec == format.Lz4, codec == format.Lz4Raw:
		// The library's LZ4 codec takes any error for a short buffer and doubles it forever.
		var n int
		n, err = lz4.UncompressBlock(src, dst)
		dst = dst[:max(n, 0)]
	default:
		dst, err = parquet.LookupCompressionCodec(codec).Decode(dst, src)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", codec, err)
	}
	if len(dst) != size {
		return nil, fmt.Errorf("%s: a page has %d bytes instead of %d", codec, len(dst), size)
	}
	return dst, nil
}

// hadoopLZ4 fills dst from a sequence of LZ4 blocks, each preceded by its decompressed and its
// compressed size, and reports whether src has that form. The deprecated codec LZ4 stands for this
// framing in some writers and for one bare block in others.
func hadoopLZ4(dst, src []byte) bool {
	const header = 2 * lengthBytes
	for len(src) >= header {
		size, packed := int64(binary.BigEndian.Uint32(src)), int64(binary.BigEndian.Uint32(src[lengthBytes:]))
		if src = src[header:]; size > int64(len(dst)) || packed > int64(len(src)) {
			return false
		}
		if n, err := lz4.UncompressBlock(src[:packed], dst[:size]); err != nil || int64(n) != size {
			return false
		}
		dst, src = dst[size:], src[packed:]
	}
	return len(src) == 0 && len(dst) == 0
}
