package gossip

import (
	"fmt"
	"maps"
	"net"
	"slices"
	"sync"

	"github.com/hashicorp/memberlist"

	"bcm/fsm/table"
)

// Metadata is what a member publishes about itself. It only helps others to find the member, and
// gives it no permissions and no role.
type Metadata struct {
	Manager bool   `cbor:"m,omitempty"`
	Member  string `cbor:"p,omitempty"` // address of its members' port, host:port
	API     string `cbor:"a,omitempty"` // address of its HTTPS API, host:port
	Gossip  string `cbor:"g,omitempty"` // of an agent: its address for gossip, which may have a host name
	Version int    `cbor:"v"`           // newest version of the stored formats that it supports
}

// maxMetadataBytes stays below memberlist's limit, since memberlist panics beyond that.
const maxMetadataBytes = 400

func (m Metadata) encode() ([]byte, error) {
	data, err := table.Encode(m)
	if err != nil {
		return nil, err
	}

	if len(data) > min(maxMetadataBytes, memberlist.MetaMaxSize) {
		return nil, fmt.Errorf(
			"the addresses of this member are too long: they take %d bytes in gossip, %d are allowed",
			len(data), maxMetadataBytes)
	}

	return data, nil
}

func decodeMetadata(data []byte) (Metadata, error) {
	if len(data) > maxMetadataBytes {
		return Metadata{}, fmt.Errorf("metadata of %d bytes is too long", len(data))
	}

	var m Metadata
	if err := table.Decode(data, &m); err != nil {
		return Metadata{}, fmt.Errorf("metadata cannot be decoded: %w", err)
	}

	for _, addr := range []string{m.Member, m.API, m.Gossip} {
		if addr == "" {
			continue
		}
		if _, _, err := net.SplitHostPort(addr); err != nil {
			return Metadata{}, fmt.Errorf("metadata: %w", err)
		}
	}

	return m, nil
}

// metadataStore stores what the nodes of a ring publish. memberlist keeps changing its own node
// objects, which may only be read during its callbacks.
type metadataStore struct {
	onChange func() // called after each change; must not block

	mu     sync.Mutex
	byName map[string]Metadata // by node name
}

func newMetadataStore(changed func()) *metadataStore {
	return &metadataStore{onChange: changed, byName: make(map[string]Metadata)}
}

// get returns what a node publishes, or an empty value if there is no such node.
func (m *metadataStore) get(name string) Metadata {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.byName[name]
}

// list returns what all nodes publish, in no particular order.
func (m *metadataStore) list() []Metadata {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Collect(maps.Values(m.byName))
}

// NotifyJoin implements [memberlist.EventDelegate].
func (m *metadataStore) NotifyJoin(n *memberlist.Node) {
	meta, err := decodeMetadata(n.Meta)
	if err != nil {
		meta = Metadata{} // members keep nodes with invalid metadata out of their ring
	}

	m.mu.Lock()
	m.byName[n.Name] = meta
	m.mu.Unlock()
	m.onChange()
}

// NotifyUpdate implements [memberlist.EventDelegate].
func (m *metadataStore) NotifyUpdate(n *memberlist.Node) { m.NotifyJoin(n) }

// NotifyLeave implements [memberlist.EventDelegate].
func (m *metadataStore) NotifyLeave(n *memberlist.Node) {
	m.mu.Lock()
	delete(m.byName, n.Name)
	m.mu.Unlock()
	m.onChange()
}

// APIAddress returns the address of the API that a member has published, or "".
func (g *Ring) APIAddress(id string) string { return g.metas.get(id).API }
