package protocol

// FeatureAddTopics is the HELLO feature of nodes that accept SubjectUpdate.TopicMode.
const FeatureAddTopics = "add_topics"

// TopicMode says how the topics of a SubjectUpdate combine with the stored topics.
//
// Adding never changes the stored dates of a membership. Without an effective day, a topic that the
// subject has on any day stays as it is, and any other topic is added on all days. With an
// effective day, a topic is added from that day until the next day on which the subject has it.
type TopicMode uint8

const (
	// ReplaceTopics makes the topics of the update the whole list.
	ReplaceTopics TopicMode = iota
	// AddUndatedTopics adds the topics, unless the update has an effective day: such an update is
	// the whole list from that day on. It is the default of imports and of all clients.
	AddUndatedTopics
	// AddTopics adds the topics, also from an effective day on.
	AddTopics
)

// AddsTopics reports whether the update keeps the stored topics and adds its own.
func (s *SubjectUpdate) AddsTopics() bool {
	adds := s.TopicMode == AddTopics || s.TopicMode == AddUndatedTopics && !s.Effective.Given
	return adds && s.Set&FieldTopics != 0
}
