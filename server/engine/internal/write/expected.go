package write

import (
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
)

// checkExpected rejects a conditional write whose subjects have changed since its writer read them.
func checkExpected(rt *model.Root, p *protocol.PutSubjects) error {
	if p.Expected == 0 {
		return nil
	}
	var sum uint64
	counted := map[string]bool{}
	for i := range p.Subjects {
		key := p.Subjects[i].Key
		if counted[key] {
			continue
		}
		counted[key] = true
		if n, ok := rt.Find(key); ok {
			sum += protocol.SubjectDigest(rt.Attributes(n))
		} else {
			sum += protocol.SubjectDigest(&protocol.Subject{Key: key}, nil)
		}
	}
	if sum != p.Expected {
		return protocol.Errorf(protocol.CodeCursorMismatch, "another write has changed the subjects since they were read")
	}
	return nil
}
