package examples_test

// This import keeps a current genproto in go.mod. A dependency of Pebble requires one that still
// has the packages which gRPC now takes from other modules, and in a workspace both would provide
// them.
import _ "google.golang.org/genproto/protobuf/field_mask"
