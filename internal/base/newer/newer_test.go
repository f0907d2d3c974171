package newer_test

import (
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/base/newer"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// IsExtension depends on the wording of these errors.
func TestExtensionsDifferFromMalformedMessages(t *testing.T) {
	entry := func(b ...byte) error { return new(protocol.Entry).Decode(b) }
	share := func(b ...byte) error { return new(protocol.Share).Decode(b) }
	for _, err := range []error{entry(0x95, 0, 0xc0, 0xc0, 0xc0, 1), entry(0x92, 0, 0x92, byte(protocol.MaxOp), 0x90), entry(0x92, 0, 0x92, 100, 0x90), share(2)} {
		if !newer.IsExtension(err) {
			t.Errorf("not an extension: %v", err)
		}
	}
	for _, err := range []error{entry(0x92, 0), entry(0x91, 0, 0), entry(0xa1, 'x'), share(0), share(1, 0)} {
		if err == nil || newer.IsExtension(err) {
			t.Errorf("not malformed: %v", err)
		}
	}
}
