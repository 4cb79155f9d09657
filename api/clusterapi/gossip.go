package clusterapi

import (
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/pki"
)

// GossipState has the key with which managers join the gossip.
type GossipState struct {
	// Id of the cluster
	Cluster string `json:"cluster"`

	// Secret key that encrypts gossip; 32 bytes in base64
	Key []byte `json:"key"`

	// Whether a new key is being distributed to the managers; until then, the old key stays valid
	Changing bool `json:"changing"`

	// Increases with each step of a key change
	Version uint64 `json:"version"`
}

func gossipStatus(a *rest.API, node string) *string {
	if status := a.Cluster.Gossip(node); status != "" {
		return new(string(status))
	}
	return nil
}

func getGossip(c *rest.Call) (GossipState, error) {
	key, err := gossipKey(c.API, c.View)
	if err != nil {
		return GossipState{}, err
	}

	ring := c.View.GossipRing()
	return GossipState{
		Cluster:  string(c.View.Setting(fsm.ClusterID)),
		Key:      key,
		Changing: ring.Changing(),
		Version:  ring.Version,
	}, nil
}

// rotateGossip starts the change to a new key.
func rotateGossip(c *rest.Call) (GossipState, error) {
	if _, err := c.Apply(NewGossipRotation(c.API, c.View)); err != nil {
		return GossipState{}, err
	}
	return getGossip(c)
}

// gossipKey returns the key that encrypts gossip now.
func gossipKey(a *rest.API, v *fsm.View) ([]byte, error) {
	ring := v.GossipRing()
	if len(ring.Keys) == 0 {
		return a.Cluster.GossipKey(), nil
	}
	return OpenGossipKey(a.Key, ring.Keys[0])
}

// OpenGossipKey decrypts a gossip key with the cluster key.
func OpenGossipKey(key pki.Key, k fsm.GossipKey) ([]byte, error) {
	return pki.Open(key, "gossip/"+k.ID, k.Sealed)
}

// NewGossipRotation returns the command that starts the change to a new gossip key.
func NewGossipRotation(a *rest.API, v *fsm.View) *command.RotateGossip {
	seal := func(key []byte) fsm.GossipKey {
		id := pki.NewID()
		return fsm.GossipKey{ID: id, Sealed: pki.Seal(a.Key, "gossip/"+id, key)}
	}

	next := pki.NewSecret()
	cmd := &command.RotateGossip{Key: seal(next[:])}
	if len(v.GossipRing().Keys) == 0 {
		cmd.Old = seal(a.Cluster.GossipKey())
	}

	return cmd
}
