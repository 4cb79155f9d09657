package clustertest

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"bcm/fsm"
	"bcm/fsm/command"
)

// history records the operations of clients for the linearizability checker. It counts events
// instead of using the clock, since in a bubble many events happen at the same time.
type history struct {
	clock atomic.Int64
	mu    sync.Mutex
	ops   []porcupine.Operation
	acked int
}

type operation struct {
	key   string
	write bool
	value string
}

const forever = math.MaxInt64

func (h *history) add(client int, in operation, out string, call int64, unknown bool) {
	end := h.clock.Add(1)
	h.mu.Lock()
	defer h.mu.Unlock()

	if unknown {
		end = forever
	} else if in.write {
		h.acked++
	}

	h.ops = append(h.ops, porcupine.Operation{
		ClientId: client,
		Input:    in,
		Output:   out,
		Call:     call,
		Return:   end,
	})
}

func (h *history) acknowledged() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.acked
}

// registers is the model for the checker: each name has the value that was written last.
func registers() porcupine.Model {
	return porcupine.Model{
		Partition: func(all []porcupine.Operation) [][]porcupine.Operation {
			byKey := map[string][]porcupine.Operation{}
			for _, op := range all {
				key := op.Input.(operation).key
				byKey[key] = append(byKey[key], op)
			}

			var parts [][]porcupine.Operation
			for _, ops := range byKey {
				parts = append(parts, ops)
			}

			return parts
		},
		Init: func() any { return "" },
		Step: func(state, in, out any) (bool, any) {
			if a := in.(operation); a.write {
				return true, a.value
			}
			return out.(string) == state.(string), state
		},
	}
}

// client reads and writes until ctx ends, each time through a random member.
func (h *history) client(ctx context.Context, c *Cluster, id int, f fsm.Freshness) {
	random := rand.New(rand.NewPCG(7, uint64(id)))
	for i := 0; ctx.Err() == nil; i++ {
		m := c.Members[random.IntN(len(c.Members))]
		in := operation{
			key:   fmt.Sprintf("key.%d", random.IntN(4)),
			write: random.IntN(2) == 0,
			value: fmt.Sprintf("%d/%d", id, i),
		}

		h.once(c, m, id, in, f)
		time.Sleep(time.Duration(10+random.IntN(40)) * time.Millisecond)
	}
}

func (h *history) once(c *Cluster, m *Member, id int, in operation, f fsm.Freshness) {
	c.lifeMu.RLock()
	node, up := m.Node, m.up
	c.lifeMu.RUnlock()

	if !up {
		return
	}

	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()

	call := h.clock.Add(1)
	if in.write {
		_, err := node.Apply(ctx, "system:test", &command.PutSetting{Name: in.key, Value: []byte(in.value)})
		if err == nil || fsm.CodeOf(err) == fsm.OutcomeUnknown {
			h.add(id, in, "", call, err != nil)
		}
		return
	}

	if v, err := node.View(ctx, f); err == nil {
		h.add(id, in, string(v.Setting(in.key)), call, false)
	}
}

// runWithFaults runs clients while faults happen in the cluster, one after another.
func runWithFaults(t *testing.T, c *Cluster, f fsm.Freshness, faults []func(*Cluster)) *history {
	h := &history{}
	ctx, stop := context.WithCancel(context.Background())
	var clients sync.WaitGroup
	for id := range 6 {
		clients.Go(func() { h.client(ctx, c, id, f) })
	}

	time.Sleep(time.Second)
	if before := h.acknowledged(); before < 50 {
		t.Errorf("only %d writes in the first second, before any fault", before)
	}

	for _, fault := range faults {
		fault(c)
		time.Sleep(700 * time.Millisecond)
		c.Heal()

		for _, m := range c.Members {
			if !m.up {
				m.Start()
			}
		}

		time.Sleep(800 * time.Millisecond)
	}

	stop()
	clients.Wait()
	c.Settle()

	return h
}

func cutLeader(c *Cluster) {
	if m := c.Leader(); m != nil {
		c.Partition(m)
	}
}

func cutFollower(c *Cluster) { c.Partition(c.Follower()) }

func killLeader(c *Cluster) {
	if m := c.Leader(); m != nil {
		m.Kill()
	}
}

func killFollower(c *Cluster) { c.Follower().Kill() }

func killAll(c *Cluster) {
	for _, m := range c.Members {
		m.Kill()
	}
}

// cutInboundOfLeader drops everything that is sent to the leader. Its own messages still arrive.
func cutInboundOfLeader(c *Cluster) {
	m := c.Leader()
	if m == nil {
		return
	}

	c.faults++
	for _, o := range c.Members {
		if o != m {
			c.Net.Cut(o.Host, m.Host)
		}
	}
}

func handOver(c *Cluster) {
	ctx, cancel := context.WithTimeout(context.Background(), 500*time.Millisecond)
	defer cancel()
	c.faults++
	_ = c.AnyRunning().TransferLeadership(ctx, "") // fails without a leader, which is fine
}

func allFaults() []func(*Cluster) {
	return []func(*Cluster){
		cutLeader, killLeader, handOver, cutFollower, cutInboundOfLeader, killAll, killFollower, cutLeader, killLeader,
	}
}

func checkHistory(t *testing.T, h *history) porcupine.CheckResult {
	t.Helper()
	result := porcupine.CheckOperationsTimeout(registers(), h.ops, 30*time.Second)
	t.Logf("%d operations, %d writes acknowledged: %s", len(h.ops), h.acked, result)
	return result
}

func TestHistoryIsLinearizable(t *testing.T) {
	var h *history
	Run(t, 3, func(t *testing.T, c *Cluster) { h = runWithFaults(t, c, fsm.Linearizable(), allFaults()) })
	if result := checkHistory(t, h); result != porcupine.Ok {
		t.Errorf("the history is %s", result)
	}
}

// Local reads are not linearizable, so the checker must refuse them. Otherwise it would be useless.
func TestLocalReadsAreNotLinearizable(t *testing.T) {
	var h *history
	Run(t, 3, func(t *testing.T, c *Cluster) {
		h = runWithFaults(t, c, fsm.Local(), []func(*Cluster){cutFollower, cutLeader})
	})

	if result := checkHistory(t, h); result != porcupine.Illegal {
		t.Errorf("a history of local reads is %s", result)
	}
}

// Forwarded writes are repeated if they are not answered. Each write must have one effect,
// whenever the leader fails or is cut off.
func TestForwardedWritesHaveOneEffect(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		var names []string
		var acked atomic.Int64
		for round := range 16 {
			var writes sync.WaitGroup
			for i := range 8 {
				name := fmt.Sprintf("once.%d.%d", round, i)
				follower := c.Follower()
				names = append(names, name)
				writes.Go(func() {
					if c.Put(context.Background(), follower, name, "x") == nil {
						acked.Add(1)
					}
				})
			}

			time.Sleep(time.Duration(round) * latency / 2)
			leader := c.Leader()
			if round%2 == 0 {
				c.Partition(leader)
			} else {
				c.faults++
				leader.Kill()
			}

			writes.Wait()
			if !leader.Up() {
				leader.Start()
			}

			c.Heal()
			c.Settle()
		}

		effects := map[string]int{}
		for e := range c.AnyRunning().State.Now().Events.All() {
			effects[e.Object.ID]++
		}

		twice := 0
		for _, name := range names {
			if effects[name] > 1 {
				twice++
			}
		}

		t.Logf("%d writes, %d acknowledged, %d applied twice", len(names), acked.Load(), twice)
		if twice > 0 || int(acked.Load()) < len(names)*9/10 {
			t.Errorf("of %d writes, %d were acknowledged and %d applied twice", len(names), acked.Load(), twice)
		}
	})
}
