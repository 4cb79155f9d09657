package daemon

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"bcm/agent"
	"bcm/agent/statecopy"
	"bcm/cluster"
	"bcm/cluster/raftstore"
	"bcm/cmd/bcm/datadir"
	"bcm/cmd/bcm/recovery"
	"bcm/fsm"
	"bcm/pki/kit"
)

// kitContents returns the contents of a recovery kit, except the state and [kit.Contents.Proof].
func (m *manager) kitContents(v *fsm.View) (kit.Contents, error) {
	c := kit.Contents{
		Cluster:   string(v.Setting(fsm.ClusterID)),
		CreatedAt: time.Now().UTC().Truncate(time.Second),
		Program:   Version,
		Index:     v.Index,
		Digest:    v.Digest(),
	}

	// unparsed, to keep fields of newer versions
	data, err := os.ReadFile(filepath.Join(m.cfg.DataDir, datadir.SecretsFile))
	if err != nil {
		return c, fmt.Errorf("the cluster's secrets: %w", err)
	}

	var compact bytes.Buffer
	if err := json.Compact(&compact, data); err != nil {
		return c, fmt.Errorf("%s: %w", datadir.SecretsFile, err)
	}

	c.Secrets = compact.Bytes()
	for n := range v.Nodes.All() {
		addresses := n.Addresses
		entry := kit.Node{
			ID:      n.ID,
			Name:    n.Name,
			Roles:   n.Roles,
			API:     addresses.API,
			Storage: addresses.Storage,
		}
		if n.Has(fsm.RoleManager) {
			entry.Member, entry.Gossip = addresses.Member, addresses.Gossip
		}

		c.Nodes = append(c.Nodes, entry)
	}

	return c, nil
}

// enableStateCopies makes the leader copy the state to storages and rehearse recoveries.
func (m *manager) enableStateCopies(cfg *cluster.Config) {
	keeper := statecopy.New(statecopy.Config{
		Cluster:  lazyCluster{m},
		Key:      m.clusterKey,
		Peers:    agent.NewPeers(m.identity.Holder),
		Dir:      filepath.Join(m.cfg.DataDir, "state-copies"),
		Contents: m.kitContents,
		Recover:  recovery.Rehearse,
		Log:      m.log.Named("state"),

		TimeIsSure: func() bool { return m.node.TimeIsSure() },
		FreeBytes: func() (int64, error) {
			space, err := raftstore.MeasureSpace(m.cfg.DataDir)
			return space.Free - cfg.DiskReserve, err
		},
	})

	cfg.Tasks["state-copies"] = keeper.Run
}
