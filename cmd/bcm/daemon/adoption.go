package daemon

import (
	"bcm/agent"
	"bcm/agent/backup"
	"bcm/cluster"
)

// enableAdoption makes the leader adopt the repositories that storages have and the state lacks.
func (m *manager) enableAdoption(cfg *cluster.Config) {
	adopter := &backup.Adopter{
		Cluster: lazyCluster{m},
		Key:     m.clusterKey,
		Peers:   agent.NewPeers(m.identity.Holder),
		Log:     m.log.Named("adopt"),
	}

	cfg.Tasks["adopt"] = adopter.Run
}
