package order

// NodeSettings are the settings that a node reports when it joins, and that people can change
// afterwards.
type NodeSettings struct {
	Roles  []string          `cbor:"roles"`
	Site   string            `cbor:"site,omitempty"`
	Labels map[string]string `cbor:"labels,omitempty"`
}
