package clustertest

import (
	"bytes"
	"context"
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/cluster/gossip"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/internal/test/testenv"
)

// gossiper is a storage that asks for its orders and takes part in gossip, as an agent does.
type gossiper struct {
	id, host string
	stop     func()
	killed   atomic.Bool
	moved    atomic.Bool                      // to movedHost
	access   atomic.Pointer[fsm.GossipAccess] // from its last orders
}

const movedHost = "10.9.1.1"

// addGossiper starts a storage on a host of its own.
func addGossiper(t *testing.T, c *Cluster, number int) *gossiper {
	t.Helper()
	g := &gossiper{id: c.AddNode(fmt.Sprint("s", number), fsm.RoleStorage), host: fmt.Sprint("10.9.0.", number+1)}
	address := g.host + ":7449"

	report := &command.ReportNode{ID: g.id, Addresses: fsm.Addresses{Gossip: address}, Understands: fsm.Version}
	if _, err := c.Leader().Apply(t.Context(), "node:"+g.id, report); err != nil {
		t.Fatal(err)
	}

	cfg := gossip.Config{ID: g.id, Cluster: c.ID, Bind: address}
	cfg.Network = c.Net.ForHost(g.host)
	cfg.Network.Dial = func(ctx context.Context, address string) (net.Conn, error) {
		if g.killed.Load() { // an exchange of state would say that it has left
			return nil, net.ErrClosed
		}
		return c.Net.ForHost(g.host).Dial(ctx, address)
	}

	agent := gossip.NewAgent(cfg, hclog.NewNullLogger())
	agent.Reopen = c.Net.ForHost(movedHost)
	agent.Reopen.Listen = func(string) (net.Listener, error) { return c.Net.listen(movedHost + ":7449") }
	agent.Reopen.ListenPacket = func(string) (net.PacketConn, error) { return c.Net.listenPacket(movedHost + ":7449") }
	agent.Address = func() string {
		if g.moved.Load() {
			return movedHost + ":7449"
		}
		return address
	}

	manager := c.Members[number%len(c.Members)]

	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { agent.Run(ctx) })
	running.Go(func() {
		for version := uint64(0); ctx.Err() == nil; time.Sleep(10 * time.Millisecond) {
			if !c.Net.connected(g.host, manager.Host) {
				continue
			}
			if o, err := manager.Orders(ctx, g.id, version, 3*time.Second); err == nil {
				version = o.Version
				g.access.Store(o.Gossip)
				agent.Update(o.Gossip)
			}
		}
	})

	g.stop = func() {
		cancel()
		running.Wait()
	}
	t.Cleanup(g.stop)

	return g
}

// addGossipers starts storages, and waits until all managers see them in the ring.
func addGossipers(t *testing.T, c *Cluster, count int) (all []*gossiper) {
	t.Helper()
	c.Await("the newest version", func() bool { return c.Leader().State.Now().Version() == fsm.Version })

	for i := range count {
		all = append(all, addGossiper(t, c, i))
	}
	for _, g := range all {
		g.await(t, c, fsm.GossipAlive, time.Minute)
		c.Await("online", func() bool { return g.status(c) == fsm.Online })
	}

	return all
}

// kill ends the storage without a word.
func (g *gossiper) kill(c *Cluster) {
	g.killed.Store(true)
	c.Net.Crash(g.host)
	go g.stop()
}

// await waits until all managers show a status.
func (g *gossiper) await(t *testing.T, c *Cluster, want fsm.GossipStatus, within time.Duration) {
	t.Helper()
	begin := time.Now()

	for _, m := range c.Members {
		for m.Gossip(g.id) != want {
			if time.Since(begin) > within {
				t.Fatalf("%s shows %s as %q, want %q within %v", m.Name, g.host, m.Gossip(g.id), want, within)
			}
			time.Sleep(20 * time.Millisecond)
		}
	}
}

func (g *gossiper) status(c *Cluster) fsm.NodeStatus {
	n, _ := c.Leader().State.Now().Nodes.Get(g.id)
	return n.Status
}

// watchOnline fails the test if one of the storages is not online at some time of a span.
func watchOnline(t *testing.T, c *Cluster, all []*gossiper, span time.Duration) {
	t.Helper()
	for end := time.Now().Add(span); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		for _, g := range all {
			if got := g.status(c); got != fsm.Online {
				t.Fatalf("%s is %s, want online", g.host, got)
			}
		}
	}
}

func TestGossipNoticesKilledAndStoppedNodes(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		all := addGossipers(t, c, 4)
		killed, stopped := all[0], all[1]

		go stopped.stop()
		stopped.await(t, c, fsm.GossipLeft, 3*time.Second)

		begin := time.Now()
		killed.kill(c)
		killed.await(t, c, fsm.GossipSuspect, 10*time.Second)
		killed.await(t, c, fsm.GossipFailed, 10*time.Second-time.Since(begin))

		c.Await("offline", func() bool { return killed.status(c) == fsm.Offline })
		if took := time.Since(begin); took > 8*time.Second {
			t.Errorf("offline after %v, want it before the usual timeout", took)
		}

		for range 200 {
			time.Sleep(50 * time.Millisecond)
			if got := killed.status(c); got != fsm.Offline {
				t.Fatalf("the killed storage is %s again, want it to stay offline", got)
			}
		}

		watchOnline(t, c, all[2:], 2*time.Minute) // memberlist forgets both meanwhile
		killed.await(t, c, fsm.GossipFailed, 0)
		stopped.await(t, c, fsm.GossipLeft, 0)
	})
}

func TestGossipReachesANodeThatManagersDoNot(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		apart := addGossipers(t, c, 4)[0]
		for _, m := range c.Members {
			c.Net.Cut(apart.host, m.Host)
			c.Net.Cut(m.Host, apart.host)
		}

		c.Await("offline", func() bool { return apart.status(c) == fsm.Offline })
		for range 30 {
			apart.await(t, c, fsm.GossipAlive, 3*time.Second)
			time.Sleep(time.Second)
		}

		c.Heal()
	})
}

// The node's machine even refuses connections to the port, as if the process had ended.
func TestNodeWithoutGossipStaysOnline(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		all := addGossipers(t, c, 2)
		c.Net.Crash(all[0].host)

		watchOnline(t, c, all, 30*time.Second)
		for range 120 {
			watchOnline(t, c, all, time.Second)
			if got := c.Leader().Gossip(all[0].id); got == fsm.GossipFailed {
				t.Fatalf("got %q for a node that keeps calling, want another status", got)
			}
		}

		all[0].await(t, c, "", time.Minute)
	})
}

func TestNewGossipKeyLocksOutARemovedNode(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		all := addGossipers(t, c, 3)
		removed, leader := all[0], c.Leader()
		remove := &command.RemoveNode{ID: removed.id, Force: true}
		if _, err := leader.Apply(t.Context(), "user:admin", remove); err != nil {
			t.Fatal(err)
		}
		if ring := leader.State.Now().GossipRing(); !ring.Due() {
			t.Error("no change of the key is due after the removal")
		}

		old, next := c.gossipKey[:], bytes.Repeat([]byte{7}, 32)
		for _, keys := range [][][]byte{{old, next}, {next, old}, {next}} {
			for _, m := range c.Members {
				if err := m.SetGossipKeys(keys); err != nil {
					t.Fatal(err)
				}
			}

			// The removed node can't read the answers, so it may suspect others while they still accept its key.
			watchOnline(t, c, all[1:], time.Second)
			for _, g := range all[1:] {
				if got := g.access.Load().Keys; !slices.EqualFunc(got, keys, bytes.Equal) {
					t.Fatalf("%s has the keys %x, want %x", g.host, got, keys)
				}
			}
		}

		watchOnline(t, c, all[1:], 20*time.Second)
		for _, g := range all[1:] {
			g.await(t, c, fsm.GossipAlive, 5*time.Minute) // a manager that has missed a denial learns it later
		}

		if o, _ := leader.Orders(t.Context(), removed.id, 0, 0); o.Gossip != nil {
			t.Error("the removed node gets the new key")
		}
	})
}

// The types of memberlist's messages.
const (
	suspectMessage = 3
	deadMessage    = 5
	labelHeader    = 244
)

// forge returns a packet of memberlist, in which one member is said to have seen another one fail.
func forge(t *testing.T, c *Cluster, kind byte, victim, witness string, incarnation uint32) []byte {
	t.Helper()
	text := func(s string) []byte { return append([]byte{0xda, 0, byte(len(s))}, s...) } // MessagePack

	message := slices.Concat([]byte{kind, 0x83},
		text("Incarnation"), binary.BigEndian.AppendUint32([]byte{0xce}, incarnation),
		text("Node"), text(victim),
		text("From"), text(witness))

	block, err := aes.NewCipher(c.gossipKey[:])
	if err != nil {
		t.Fatal(err)
	}
	gcm, err := cipher.NewGCMWithRandomNonce(block)
	if err != nil {
		t.Fatal(err)
	}

	header := slices.Concat([]byte{labelHeader, byte(len(c.ID))}, []byte(c.ID), []byte{1})
	return gcm.Seal(header, nil, message, []byte(c.ID))
}

// In a large ring that loses packets, one member says all the time that others have failed or left.
func TestForgedGossipMakesNoNodeOffline(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		all := addGossipers(t, c, testenv.Size(30, 200))
		c.Net.SetPacketLoss(0.05)

		liar, err := c.Net.ForHost("10.9.1.1").ListenPacket("10.9.1.1:7449")
		if err != nil {
			t.Fatal(err)
		}
		defer liar.Close()

		to := &net.UDPAddr{IP: net.ParseIP(c.Leader().Host), Port: gossipPort}
		believed := 0
		for round := range 120 {
			victim, witness := all[round%10], all[round%10+10]
			kind := byte(deadMessage)
			switch round % 3 {
			case 0:
				kind = suspectMessage
			case 1:
				witness = victim // which means that it leaves
			}

			if _, err := liar.WriteTo(forge(t, c, kind, victim.id, witness.id, uint32(round+1)*100), to); err != nil {
				t.Fatal(err)
			}

			time.Sleep(10 * time.Millisecond)
			if c.Leader().Gossip(victim.id) != fsm.GossipAlive {
				believed++
			}

			watchOnline(t, c, all, 500*time.Millisecond)
		}

		if believed < 40 {
			t.Errorf("gossip showed %d of the 120 lies, want at least 40", believed)
		}

		killed := all[len(all)-1]
		killed.kill(c)
		killed.await(t, c, fsm.GossipFailed, 10*time.Second)
		watchOnline(t, c, all[:len(all)-1], 10*time.Second)
	})
}

func TestGossipFollowsNewAddress(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		g := addGossipers(t, c, 1)[0]
		c.Net.Crash(g.host)
		g.moved.Store(true)

		time.Sleep(2 * time.Minute) // it may take two of memberlist's exchanges of state, one every 30 seconds
		for range 20 {
			g.await(t, c, fsm.GossipAlive, 0)
			time.Sleep(time.Second)
		}
	})
}
