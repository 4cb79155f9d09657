package heartbeat

import (
	"context"
	"sync"
	"time"

	"bcm/cluster/raftstore"
	"bcm/cluster/rpc"
	"bcm/fsm"
	"bcm/fsm/traffic"
)

const (
	// Interval is the interval between two heartbeats.
	Interval = 250 * time.Millisecond

	sendTimeout       = time.Second
	repeatContactsFor = time.Second // heartbeats repeat each contact for so long, in case one gets lost
	maxContacts       = 1 << 16
)

// Message is the heartbeat that each manager sends to the others four times a second.
type Message struct {
	Understands int `cbor:"understands,omitempty"` // newest format of the sender's program

	Applied  uint64              `cbor:"applied"`
	Digest   string              `cbor:"digest,omitempty"` // of the state at Applied
	DiskFull bool                `cbor:"full,omitempty"`   // the sender's disk has no room
	Disk     raftstore.DiskState `cbor:"disk"`
	Crowded  bool                `cbor:"crowded,omitempty"` // see [Config.IsCrowded]
	Hears    map[string]bool     `cbor:"hears,omitempty"`   // by manager: whether its heartbeats reach the sender

	Contacts   []Contact           `cbor:"seen,omitempty"`
	Progress   []fsm.Progress      `cbor:"progress,omitempty"`
	Tunnels    map[string]bool     `cbor:"tunnels,omitempty"`
	Folders    []fsm.FolderRequest `cbor:"folders,omitempty"`
	Probes     []fsm.AddressProbe  `cbor:"probes,omitempty"`
	DiskFaults map[string]string   `cbor:"disk_faults,omitempty"` // by node; "" for one that has ended
	Traffic    traffic.Report      `cbor:"traffic,omitzero"`
}

// Contact says when a manager was last in contact with a node.
type Contact struct {
	ID        string `cbor:"id"`
	AgeMillis int64  `cbor:"ago"` // in milliseconds
}

// Run sends heartbeats to the other managers until ctx ends. A slow or dead
// manager does not delay the others.
func (s *State) Run(ctx context.Context) {
	tick := time.NewTicker(Interval)
	defer tick.Stop()

	var senders sync.WaitGroup
	defer senders.Wait()

	outboxes := make(map[string]chan Message)
	for {
		select {
		case <-tick.C:
		case <-s.sendNow:
		case <-ctx.Done():
			return
		}

		v, now := s.cfg.CurrentView(), time.Now()
		s.lag.record(now, max(v.Index, s.maxApplied()))
		msg := s.message(now)
		msg.Disk = s.cfg.Disk()
		msg.Probes = s.reach.refresh(v, now)
		msg.DiskFaults = s.diskFaults.news(now)
		msg.Applied = v.Index
		msg.Digest = v.Digest()
		if s.cfg.Traffic != nil {
			msg.Traffic = s.cfg.Traffic(v)
		}

		msg.DiskFull = msg.Disk.Shortage != ""
		msg.Crowded = s.cfg.IsCrowded()
		msg.Understands = fsm.Version
		msg.Hears = s.checkConnections(v, now)
		for m := range v.Nodes.By("role", fsm.RoleManager) {
			if m.ID == s.cfg.ID {
				continue
			}

			outbox := outboxes[m.ID]
			if outbox == nil {
				outbox = make(chan Message, 1)
				outboxes[m.ID] = outbox
				senders.Go(func() { s.sendAll(ctx, m.ID, outbox) })
			}

			select {
			case <-outbox: // only the newest message waits
			default:
			}
			outbox <- msg
		}
	}
}

// sendAll sends the messages for one manager until ctx ends.
func (s *State) sendAll(ctx context.Context, id string, outbox <-chan Message) {
	for {
		select {
		case msg := <-outbox:
			s.send(ctx, id, msg)
		case <-ctx.Done():
			return
		}
	}
}

func (s *State) send(ctx context.Context, id string, msg Message) {
	ctx, cancel := context.WithTimeout(ctx, sendTimeout)
	defer cancel()

	sentAt := time.Now()
	reply, err := s.cfg.Send(ctx, id, msg)
	s.connections.recordCall(id, call{sentAt, reply, err})

	if err != nil {
		s.cfg.Log.Debug("heartbeat not delivered", "id", id, "error", err)
		if ctx.Err() == nil && rpc.Unreachable(err) {
			s.markUnreachable(id)
		}
	}
}

// Receive records what another manager reports.
func (s *State) Receive(from string, msg Message) error {
	if n := max(len(msg.Contacts), len(msg.Tunnels), len(msg.Folders)); n > maxContacts {
		return fsm.Errorf(fsm.Invalid, "a heartbeat has %d contacts, tunnels or folders, which is too many", n)
	}

	now := time.Now()
	s.SetPeer(from, Peer{
		ReceivedAt:  now,
		Applied:     msg.Applied,
		DiskFull:    msg.DiskFull,
		Disk:        msg.Disk,
		Traffic:     msg.Traffic,
		Understands: msg.Understands,
		hears:       msg.Hears,
		tunnels:     msg.Tunnels,
		crowded:     msg.Crowded,
		folders:     msg.Folders,
		Diverged:    s.compareState(s.cfg.CurrentView(), from, msg),
	})

	appeared := s.recordContact(from, now, false)
	for _, c := range msg.Contacts {
		if c.AgeMillis >= 0 && s.recordContact(c.ID, now.Add(-time.Duration(c.AgeMillis)*time.Millisecond), false) {
			appeared = true
		}
	}

	for node, fault := range msg.DiskFaults {
		s.diskFaults.record(node, fault, false)
	}

	s.setProgress(msg.Progress, false)
	s.reach.record(msg.Probes, now, false)
	if appeared {
		s.cfg.NodeAppeared()
	}

	return nil
}

// message returns the recent contacts and progress, and deletes old ones.
func (s *State) message(now time.Time) Message {
	s.mu.Lock()
	defer s.mu.Unlock()

	msg := Message{Tunnels: s.tunnels}
	for _, r := range s.folders {
		msg.Folders = append(msg.Folders, r.FolderRequest)
	}

	for id, at := range s.seenLocally {
		if now.Sub(at) <= repeatContactsFor {
			msg.Contacts = append(msg.Contacts, Contact{id, now.Sub(at).Milliseconds()})
		} else {
			delete(s.seenLocally, id)
		}
	}

	for run, p := range s.progress {
		switch {
		case now.Sub(p.at) > keepProgressFor:
			delete(s.progress, run)
		case p.local && now.Sub(p.at) <= repeatContactsFor:
			msg.Progress = append(msg.Progress, p.Progress)
		}
	}

	s.inContact = 0
	for id, at := range s.seen {
		switch silence := now.Sub(at); {
		case silence > keepContactsFor:
			delete(s.seen, id)
		case silence <= longSilence:
			s.inContact++
		}
	}

	return msg
}
