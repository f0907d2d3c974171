package wire

import "github.com/kamaitachi/kamaitachi/protocol"

// FeaturesOf returns the features that the HELLO of a connection has negotiated.
func FeaturesOf(c *Conn) protocol.FeatureSet { return protocol.FeatureSet(c.Features()) }

// negotiate gives a connection those of the requested features that this listener has.
func (l *Listener) negotiate(c *Conn, requested []string) {
	have := protocol.FeatureSetOf(requested...)
	if l.guard == nil {
		have &^= protocol.FeatureSetOf(protocol.FeatureCredentials)
	}
	if !l.o.JSON {
		have &^= protocol.FeatureSetOf(protocol.FeatureJSON)
	}
	if l.bundler == nil {
		have &^= protocol.FeatureSetOf(protocol.FeatureBundles)
	}
	if l.o.Watches == nil {
		have &^= protocol.FeatureSetOf(protocol.FeatureWatch)
	}
	if _, ok := l.service.(panelService); !ok {
		have &^= protocol.FeatureSetOf(protocol.FeaturePanel)
	}
	c.SetFeatures(uint64(have))
}

var staleReplies = protocol.FeatureSetOf(protocol.FeatureStaleReplies)

// TakesStale reports whether the client of a connection accepts protocol.ReplyHeader.Stale.
func TakesStale(c *Conn) bool { return FeaturesOf(c)&staleReplies != 0 }

// StaleFor returns the verdict for the header of a response, or nil if the client does not accept
// one.
func StaleFor(c *Conn, stale *protocol.Staleness) *protocol.Staleness {
	if stale == nil || !TakesStale(c) {
		return nil
	}
	return stale
}
