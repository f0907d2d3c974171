package protocol

// Version is the version of the protocol that this package speaks.
const Version = 1

// MaxFeatures is how many features Hello and Welcome may name.
const MaxFeatures = 64

// FeatureCredentials is the feature of HELLO by which a node says that it checks the credentials.
const FeatureCredentials = "credentials"

// Hello is the first request of a connection.
type Hello struct {
	MinVersion uint32   `wire:"min_version"` // the versions that the client speaks, inclusive
	MaxVersion uint32   `wire:"max_version"`
	Client     string   `wire:"client"`                   // name and version of the program, for logs
	ClusterID  string   `wire:"cluster_id"`               // "" = any; else another cluster refuses (CodeWrongCluster)
	Token      string   `wire:"token"`                    // credential; may be empty
	Features   []string `wire:"features,max=MaxFeatures"` // that the client would like
}

// Welcome answers Hello.
type Welcome struct {
	Version        uint32   `wire:"version"` // the greatest that both speak
	Node           string   `wire:"node"`    // id of the node
	ClusterID      string   `wire:"cluster_id"`
	Role           string   `wire:"role"`                     // "master", "slave" or "gateway"
	CatalogVersion uint64   `wire:"catalog_version"`          // applied index of the newest change to the catalog
	Features       []string `wire:"features,max=MaxFeatures"` // those of Hello that the node has
	MaxRequest     uint32   `wire:"max_request"`              // bytes of a request's body
	MaxReply       uint32   `wire:"max_reply"`                // bytes of a reply's body
	MaxInFlight    uint32   `wire:"max_in_flight"`            // requests of the connection that may wait for their replies
	Epoch          uint64   `wire:"epoch,feature=numbers"`    // with FeatureNumbers: of the subjects' numbers; 0 = they have none

	Stale Staleness `wire:"stale,feature=staleness"` // as in Pong
}
