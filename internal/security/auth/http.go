package auth

import (
	"bytes"
	"encoding/base64"
)

// Challenge is the header WWW-Authenticate of an HTTP answer with 401.
const Challenge = `Basic realm="kamaitachi", charset="UTF-8"`

// IsBearer reports whether the header Authorization of an HTTP request has the scheme Bearer.
func IsBearer(header []byte) bool {
	scheme, _, _ := bytes.Cut(header, []byte{' '})
	return bytes.EqualFold(scheme, []byte("Bearer"))
}

// AppendCredentials appends what the header Authorization of an HTTP request has, as a Guard takes
// it: a token, or NAME:PASSWORD. It appends nothing where that cannot be read.
func AppendCredentials(dst, header []byte) []byte {
	scheme, value, _ := bytes.Cut(header, []byte{' '})
	value = bytes.TrimSpace(value)
	switch {
	case IsBearer(header) && bytes.IndexByte(value, ':') < 0:
		return append(dst, value...)
	case bytes.EqualFold(scheme, []byte("Basic")):
		if all, err := base64.StdEncoding.AppendDecode(dst, value); err == nil {
			return all
		}
	}
	return dst
}
