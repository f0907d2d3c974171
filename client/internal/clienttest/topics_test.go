package clienttest_test

import (
	"slices"
	"testing"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestUpdateSubjectsLetsTheNodeAddTopics(t *testing.T) {
	written := make(chan protocol.PutSubjects, 1)
	n := startNode(func(p *peer, q request) {
		switch q.Op {
		case protocol.OpSubjects:
			t.Error("the client has read the stored topics")
		case protocol.OpPutSubjects:
			var w protocol.PutSubjects
			if err := w.Decode(q.later().payload); err != nil {
				t.Error(err)
			}
			written <- w
		}
		p.reply(q, 1, protocol.Empty{})
	})
	t.Cleanup(n.stop)
	c, err := client.Connect(t.Context(), n.options())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if _, err := c.UpdateSubjects(t.Context(), []protocol.Subject{{Key: "A", Topics: []string{"ndx"}}}); err != nil {
		t.Fatal(err)
	}
	w := <-written
	u := w.Subjects[0]
	if u.TopicMode != protocol.AddUndatedTopics || !slices.Equal(u.Topics, []string{"ndx"}) {
		t.Errorf("the node received %+v", w)
	}
}
