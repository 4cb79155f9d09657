package daemon

import (
	"context"
	"slices"
	"time"

	"bcm/api/clusterapi"
	"bcm/fsm"
	"bcm/fsm/command"
)

// keyRotationStepInterval is the interval between the steps of a key rotation.
const keyRotationStepInterval = time.Second

// syncGossipKeys applies the cluster's gossip keys to this manager until ctx ends, and rotates
// the key after a member of the ring was removed.
func (m *manager) syncGossipKeys(ctx context.Context) {
	tick := time.NewTicker(keyRotationStepInterval)
	defer tick.Stop()
	var applied []fsm.GossipKey
	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}

		err := m.applyGossipKeys(ctx, &applied)
		if err != nil && ctx.Err() == nil {
			m.log.Warn("applying the cluster's gossip keys failed; retrying", "error", err)
		}

		err = m.followCA(ctx) // here, because only this goroutine writes the secrets file
		if err != nil && ctx.Err() == nil {
			m.log.Warn("following the cluster's CA failed; retrying", "error", err)
		}
	}
}

// applyGossipKeys applies the gossip keys if they changed, and reports that to the cluster. It
// saves them first, because the next start needs them. It compares with the state rather
// than with its own last report, because an older state may have been restored.
func (m *manager) applyGossipKeys(ctx context.Context, applied *[]fsm.GossipKey) error {
	v, err := m.node.View(ctx, fsm.Local())
	if err != nil {
		return err
	}

	ring, me := v.GossipRing(), m.identity.ID()
	if ring.Due() {
		_, err := m.node.Apply(ctx, "node:"+me, clusterapi.NewGossipRotation(m.api, v))
		if fsm.CodeOf(err) == fsm.Conflict {
			return nil // another manager did it first
		}
		return err
	}

	same := slices.EqualFunc(ring.Keys, *applied, func(a, b fsm.GossipKey) bool { return a.ID == b.ID })
	upToDate := same && ring.VersionByManager[me] == ring.Version
	if len(ring.Keys) == 0 || upToDate {
		return nil
	}

	var keys [][]byte
	for _, k := range ring.Keys {
		key, err := clusterapi.OpenGossipKey(m.clusterKey, k)
		if err != nil {
			return err
		}
		keys = append(keys, key)
	}

	m.secrets.GossipKeys = keys
	if err := m.secrets.Save(m.cfg.DataDir); err != nil {
		return err
	}
	if err := m.node.SetGossipKeys(keys); err != nil {
		return err
	}

	*applied = ring.Keys
	_, err = m.node.Apply(ctx, "node:"+me, &command.ReportGossipVersion{Version: ring.Version})
	return err
}
