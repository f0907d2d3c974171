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
