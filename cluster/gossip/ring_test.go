package gossip

import (
	"bytes"
	"io"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/memberlist"

	"bcm/api/apitest"
	"bcm/cluster/transport"
	"bcm/fsm"
	"bcm/pki"
)

// metaDelegate is a delegate that publishes arbitrary metadata.
type metaDelegate struct {
	*delegate
	data []byte
}

func (s metaDelegate) NodeMeta(int) []byte { return s.data }

// joinRing joins the ring of a member from outside, without following the rules for members. It
// returns the error of joining.
func joinRing(t *testing.T, n *Ring, label, name string, key, data []byte) error {
	t.Helper()
	trans, err := newWire(
		Config{Bind: "127.0.0.1:0", Network: transport.Network{}.OrSystem()},
		hclog.NewNullLogger(),
	)
	if err != nil {
		t.Fatal(err)
	}

	c := memberlist.DefaultLANConfig()
	c.Name = name
	c.Label = label
	c.SecretKey = key
	c.Transport = trans
	c.Delegate = metaDelegate{data: data}
	c.LogOutput = io.Discard

	ring, err := memberlist.Create(c)
	if err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() {
		if err := ring.Shutdown(); err != nil {
			t.Error(err)
		}
	})

	_, err = ring.Join([]string{n.Address()})
	return err
}

func inRing(n *Ring, name string) bool {
	for _, m := range n.ring.Members() {
		if m.Name == name {
			return true
		}
	}

	return false
}

// newRing creates the ring of manager m1 in cluster grid.
func newRing(t *testing.T, c *apitest.Cluster, key []byte) *Ring {
	t.Helper()
	n, err := New(Config{
		ID:          "m1",
		Cluster:     "grid",
		Bind:        "127.0.0.1:0",
		Keys:        [][]byte{key},
		Network:     transport.Network{}.OrSystem(),
		CurrentView: c.State.Now,
		Managers:    func() []fsm.Peer { return Managers(c.State.Now()) },
	}, Metadata{Manager: true, Member: "127.0.0.1:7444", Version: fsm.Version}, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}

	ended := make(chan struct{})
	go func() {
		defer close(ended)
		n.Run(t.Context())
	}()

	t.Cleanup(func() {
		<-ended
		if err := n.Close(); err != nil {
			t.Error(err)
		}
	})

	return n
}

// eventually waits until ok returns true.
func eventually(t *testing.T, what string, ok func() bool) {
	t.Helper()
	tick := time.NewTicker(2 * time.Millisecond)
	defer tick.Stop()

	end := time.After(20 * time.Second)
	for !ok() {
		select {
		case <-tick.C:
		case <-end:
			t.Fatalf("%s: not within twenty seconds", what)
		}
	}
}

// Members keep unknown nodes and invalid metadata out of the ring, and gossip never changes the
// state.
func TestGossipKeepsStrangersOut(t *testing.T) {
	c := apitest.NewCluster()
	c.Init(t, pki.NewSecret())
	key := pki.NewSecret()
	n := newRing(t, c, key[:])
	member := pki.NewID()
	c.Admit(t, member, "storage-1", fsm.RoleStorage)
	before := c.State.Now().Digest()

	honest, err := Metadata{Member: "10.0.0.9:7444"}.encode()
	if err != nil {
		t.Fatal(err)
	}
	boast, err := Metadata{Manager: true, Member: "10.0.0.9:7444"}.encode()
	if err != nil {
		t.Fatal(err)
	}

	other := pki.NewSecret()
	unknown := pki.NewID()
	if err := joinRing(t, n, "grid", member, other[:], honest); err == nil {
		t.Error("a node with another key joined")
	}
	if err := joinRing(t, n, "another-cluster", member, key[:], honest); err == nil {
		t.Error("a node of another cluster with the same key joined")
	}

	for what, s := range map[string]struct {
		name string
		data []byte
	}{
		"an unknown id":                         {unknown, honest},
		"a storage that claims to be a manager": {member, boast},
		"unreadable metadata":                   {member, []byte("\xff\xff")},
		"an invalid address":                    {member, mustMeta(t, Metadata{Member: "nowhere"})},
	} {
		if err := joinRing(t, n, "grid", s.name, key[:], s.data); err != nil {
			t.Logf("%s: %v", what, err) // it may see the members, which does no harm
		}
		if inRing(n, s.name) {
			t.Errorf("%s is in the ring", what)
		}
	}

	if err := joinRing(t, n, "grid", member, key[:], honest); err != nil {
		t.Fatal(err)
	}

	eventually(t, "the member is in the ring", func() bool { return inRing(n, member) })
	if inRing(n, unknown) {
		t.Error("the unknown node joined later")
	}
	if got := n.MemberAddress(member); got != "10.0.0.9:7444" {
		t.Errorf("the member is found at %v", got)
	}
	if c.State.Now().Digest() != before {
		t.Error("gossip has changed the state")
	}

	next, late := pki.NewSecret(), pki.NewID()
	c.Admit(t, late, "storage-2", fsm.RoleStorage)

	for _, keys := range [][][]byte{{key[:], next[:]}, {next[:], key[:]}, {next[:]}} {
		if err := n.SetKeys(keys); err != nil {
			t.Fatal(err)
		}
	}

	if !bytes.Equal(n.Keys()[0], next[:]) {
		t.Error("joining nodes do not get the current key")
	}
	if err := joinRing(t, n, "grid", late, key[:], honest); err == nil {
		t.Error("a node joined with the old key")
	}
	if err := joinRing(t, n, "grid", late, next[:], honest); err != nil {
		t.Errorf("with the new key: %v", err)
	}
}

func mustMeta(t *testing.T, m Metadata) []byte {
	t.Helper()
	data, err := m.encode()
	if err != nil {
		t.Fatal(err)
	}

	return data
}

func TestMetaIsSmall(t *testing.T) {
	long := make([]byte, 300)
	for i := range long {
		long[i] = 'a'
	}

	if _, err := (Metadata{Member: string(long) + ":1", API: string(long) + ":2"}).encode(); err == nil {
		t.Error("metadata on which memberlist would panic was created")
	}
	if _, err := decodeMetadata(make([]byte, maxMetadataBytes+1)); err == nil {
		t.Error("metadata that is too long was accepted")
	}

	if g := (&delegate{
		meta: make([]byte, maxMetadataBytes),
	}); len(g.NodeMeta(memberlist.MetaMaxSize)) != maxMetadataBytes {
		t.Error("the metadata was cut")
	}
}

func FuzzMeta(f *testing.F) {
	seed, err := Metadata{
		Manager: true,
		Member:  "10.0.0.1:7444",
		API:     "m.example:7443",
		Version: 1,
	}.encode()
	if err != nil {
		f.Fatal(err)
	}

	f.Add(seed)
	f.Add([]byte{})
	f.Add([]byte{0xa1, 0x61, 'm', 0xf5})
	f.Fuzz(func(t *testing.T, data []byte) {
		m, err := decodeMetadata(data)
		if err != nil {
			return
		}
		again, err := m.encode()
		if err != nil {
			t.Fatalf("%+v was decoded but cannot be encoded: %v", m, err)
		}

		back, err := decodeMetadata(again)
		if err != nil || back != m {
			t.Fatalf("%+v became %+v, %v", m, back, err)
		}
	})
}
