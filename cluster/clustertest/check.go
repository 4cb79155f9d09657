package clustertest

import (
	"context"
	"fmt"
	"sync"
	"time"

	"bcm/fsm/command"
)

// writeLog records the acknowledged writes.
type writeLog struct {
	mu    sync.Mutex
	acked map[string]string // setting -> value
	count int
}

// Write sets a new setting through a member, and records it if it was acknowledged.
func (c *Cluster) Write(ctx context.Context, m *Member) error {
	c.writes.mu.Lock()
	c.writes.count++
	name := fmt.Sprintf("test.%d", c.writes.count)
	c.writes.mu.Unlock()
	return c.Put(ctx, m, name, "value of "+name)
}

// Put sets a value through a member, and records it if it was acknowledged. Concurrent calls
// must use different names.
func (c *Cluster) Put(ctx context.Context, m *Member, name, value string) error {
	_, err := m.Apply(ctx, "system:test", &command.PutSetting{Name: name, Value: []byte(value)})
	c.writes.mu.Lock()
	defer c.writes.mu.Unlock()

	if err == nil {
		if c.writes.acked == nil {
			c.writes.acked = make(map[string]string)
		}
		c.writes.acked[name] = value
	}

	return err
}

// Acknowledged returns the number of acknowledged writes.
func (c *Cluster) Acknowledged() int {
	c.writes.mu.Lock()
	defer c.writes.mu.Unlock()
	return len(c.writes.acked)
}

// Check heals the network and starts all stopped members. It fails the test unless they have
// equal states at the same index, with all acknowledged writes.
func (c *Cluster) Check() {
	c.t.Helper()
	c.Net.SetPacketLoss(0)
	c.Heal()

	for _, m := range c.Members {
		if !m.Up() && !m.wasRemoved() {
			m.SetFault(nil)
			m.SetFreeBytes(1 << 40)
			m.SetFreeInodes(1 << 20)
			m.Start()
		}
	}

	if len(c.Members) == 0 {
		return
	}

	c.Await("agreement after the test", func() bool { return c.Leader() != nil })
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()

	if err := c.Write(ctx, c.AnyRunning()); err != nil {
		c.t.Errorf("a write after the test: %v", err)
		return
	}

	c.checkEqualStates()
	c.checkNoLostWrites()
	term, maxTerm := c.Leader().Status().Term, c.settledTerm+uint64(3*c.faults+2)
	if c.settledTerm > 0 && term > maxTerm {
		c.t.Errorf("the term went from %d to %d over %d faults", c.settledTerm, term, c.faults)
	}
}

// wasRemoved reports whether the member was removed from the grid.
func (m *Member) wasRemoved() bool {
	_, ok := m.c.AnyRunning().State.Now().Nodes.Get(m.ID)
	return !ok
}

// checkEqualStates fails the test unless all members have the same state at the same index.
func (c *Cluster) checkEqualStates() {
	c.t.Helper()
	digests := func() (map[string]bool, bool) {
		all := make(map[string]bool)
		var index uint64
		for i, m := range c.Running() {
			v := m.State.Now()
			if i > 0 && v.Index != index {
				return nil, false
			}

			index = v.Index
			all[v.Digest()] = true
		}

		return all, true
	}

	var found map[string]bool
	c.Await("one index everywhere", func() bool {
		var same bool
		found, same = digests()
		return same
	})

	if len(found) != 1 {
		c.t.Errorf("the states differ at the same index: %v", found)
	}

	for _, m := range c.Running() {
		if ids := divergedManagers(m); len(ids) > 0 {
			c.t.Errorf("%s considers the states of %v different", m.Name, ids)
		}
	}
}

// divergedManagers returns the ids of the managers whose state differs from that of m, according to
// m.
func divergedManagers(m *Member) (ids []string) {
	for _, other := range m.Status().Members {
		if other.Differs {
			ids = append(ids, other.ID)
		}
	}

	return ids
}

// checkNoLostWrites fails the test unless every state contains all acknowledged writes.
func (c *Cluster) checkNoLostWrites() {
	c.t.Helper()
	c.writes.mu.Lock()
	defer c.writes.mu.Unlock()
	for _, m := range c.Running() {
		v, lost := m.State.Now(), 0
		for name, value := range c.writes.acked {
			if string(v.Setting(name)) != value {
				lost++
			}
		}

		if lost > 0 {
			c.t.Errorf("%s has lost %d of %d acknowledged writes", m.Name, lost, len(c.writes.acked))
		}
	}
}
