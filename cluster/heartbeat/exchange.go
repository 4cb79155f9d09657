package heartbeat

import (
	"context"
	"sync"
	"time"

	"bcm/cluster/raftstore"
	"bcm/cluster/rpc"
	"bcm/fsm"
	"bcm/fsm/grid"
)

const (
	// Every is the interval between two heartbeats.
	Every = 250 * time.Millisecond

	sendTimeout = time.Second
	repeatFor   = time.Second // heartbeats repeat each contact for so long, in case one gets lost
	maxContacts = 1 << 16
)

// Message is the heartbeat that each manager sends to the others four times a second.
type Message struct {
	Applied uint64 `cbor:"applied"`
	Digest  string `cbor:"digest,omitempty"` // of the state at Applied
	Full    bool   `cbor:"full,omitempty"`   // its disk has no room
	// refused by programs before version 2 of the stored formats
	Disk     *raftstore.DiskState `cbor:"disk,omitempty"`
	Seen     []Contact            `cbor:"seen,omitempty"`
	Progress []fsm.Progress       `cbor:"progress,omitempty"`
	Tunnels  map[string]bool      `cbor:"tunnels,omitempty"`
	// refused by programs before version 2 of the stored formats
	Folders []fsm.FolderRequest `cbor:"folders,omitempty"`
}

// Contact says when a manager was last in contact with a node.
type Contact struct {
	ID  string `cbor:"id"`
	Ago int64  `cbor:"ago"` // in milliseconds
}

// Run sends heartbeats to the other managers until ctx ends. A slow or dead
// manager does not delay the others.
func (s *State) Run(ctx context.Context) {
	tick := time.NewTicker(Every)
	defer tick.Stop()

	var calls sync.WaitGroup
	defer calls.Wait()

	busy := make(map[string]chan struct{})
	for {
		select {
		case <-tick.C:
		case <-s.urgent:
		case <-ctx.Done():
			return
		}

		v, now := s.cfg.Now(), time.Now()
		s.lag.note(now, max(v.Index, s.maxApplied()))
		w := s.message(now)
		disk := s.cfg.Disk()
		w.Applied = v.Index
		w.Digest = v.Digest()

		w.Full = disk.Full != ""
		for m := range v.Nodes.By("role", grid.RoleManager) {
			if m.ID == s.cfg.ID {
				continue
			}

			w := w.forPeer(v, s.cfg.ID, m, disk)
			slot := busy[m.ID]
			if slot == nil {
				slot = make(chan struct{}, 1)
				busy[m.ID] = slot
			}

			select {
			case slot <- struct{}{}:
				calls.Go(func() {
					s.send(ctx, m.ID, w)
					<-slot
				})
			default:
			}
		}
	}
}

func (s *State) send(ctx context.Context, id string, w Message) {
	ctx, cancel := context.WithTimeout(ctx, sendTimeout)
	defer cancel()
	if err := s.cfg.Send(ctx, id, w); err != nil {
		s.cfg.Log.Debug("heartbeat not delivered", "id", id, "error", err)
		if ctx.Err() == nil && rpc.Unreachable(err) {
			s.markUnreachable(id)
		}
	}
}

// Receive records what another manager reports.
func (s *State) Receive(from string, w Message) error {
	if n := max(len(w.Seen), len(w.Tunnels), len(w.Folders)); n > maxContacts {
		return fsm.Errorf(fsm.Invalid, "a heartbeat has %d contacts, tunnels or folders, which is too many", n)
	}

	now := time.Now()
	s.SetPeer(from, Peer{
		At:       now,
		Applied:  w.Applied,
		Full:     w.Full,
		Disk:     w.disk(),
		tunnels:  w.Tunnels,
		folders:  w.Folders,
		Diverged: s.diverges(s.cfg.Now(), from, w),
	})

	news := s.noteContact(from, now, false)
	for _, c := range w.Seen {
		if c.Ago >= 0 && s.noteContact(c.ID, now.Add(-time.Duration(c.Ago)*time.Millisecond), false) {
			news = true
		}
	}

	s.setProgress(w.Progress, false)
	if news {
		s.cfg.News()
	}

	return nil
}

// message returns the recent contacts and progress, and deletes old ones.
func (s *State) message(now time.Time) Message {
	s.mu.Lock()
	defer s.mu.Unlock()

	w := Message{Tunnels: s.tunnels}
	for _, r := range s.folders {
		w.Folders = append(w.Folders, r.FolderRequest)
	}

	for id, at := range s.here {
		if now.Sub(at) <= repeatFor {
			w.Seen = append(w.Seen, Contact{id, now.Sub(at).Milliseconds()})
		}
	}

	for run, p := range s.progress {
		switch {
		case now.Sub(p.at) > keepProgress:
			delete(s.progress, run)
		case p.here && now.Sub(p.at) <= repeatFor:
			w.Progress = append(w.Progress, p.Progress)
		}
	}

	for id, at := range s.seen {
		if now.Sub(at) > keepSeen {
			delete(s.seen, id)
			delete(s.here, id)
		}
	}

	return w
}

// disk returns the state of the sender's disk.
func (w Message) disk() raftstore.DiskState {
	switch {
	case w.Disk != nil:
		return *w.Disk
	case w.Full:
		return raftstore.DiskState{Full: "its disk is almost full"}
	}

	return raftstore.DiskState{}
}
