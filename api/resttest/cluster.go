package resttest

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"sync"
	"time"

	"bcm/api/apitest"
	"bcm/api/backend"
	"bcm/fsm"
	"bcm/fsm/dispatch"
)

// SoloCluster is a cluster with a single manager. Tests set the fields for everything that it can't
// do itself.
type SoloCluster struct {
	*apitest.Cluster

	Mu            sync.Mutex
	ClusterStatus backend.Status
	progress      map[string]fsm.Progress
	changed       chan struct{}
	Refuse        error // error of the following changes
	NextLeader    string
	Removed       string
	Restored      []byte
	Wait          time.Duration       // until the next login attempt is allowed
	Logins        []string            // reported login attempts with their results
	NodeTunnels   map[string][]string // node -> managers
	Untried       string              // id of a storage that no other node has reached
	Folders       func(ctx context.Context, node, path string) (fsm.FolderListing, error)

	GossipStatus map[string]fsm.GossipStatus
	ClockOffsets map[string]time.Duration
}

func newSoloCluster() *SoloCluster {
	return &SoloCluster{
		Cluster:  apitest.NewCluster(),
		progress: make(map[string]fsm.Progress),
		changed:  make(chan struct{}),
		ClusterStatus: backend.Status{
			Term: 3,
			Leadership: backend.Leadership{
				Leader:      "m1",
				LeaderName:  "manager-1",
				LeaderAPI:   "127.0.0.1:7443",
				IsLeader:    true,
				LastContact: 12 * time.Millisecond,
			},
			Members: []backend.Member{{
				ID:      "m1",
				Name:    "manager-1",
				Voter:   true,
				Healthy: true,
			}},
		},
	}
}

// Apply makes a change, unless Refuse is set.
func (s *SoloCluster) Apply(ctx context.Context, by string, cmd fsm.Command) (fsm.Result, error) {
	s.Mu.Lock()
	refuse := s.Refuse
	s.Mu.Unlock()

	if refuse != nil {
		return fsm.Result{}, refuse
	}

	return s.Cluster.Apply(ctx, by, cmd)
}

// Orders returns the orders of a node without waiting.
func (s *SoloCluster) Orders(_ context.Context, node string, _ uint64, _ time.Duration) (fsm.Orders, error) {
	return dispatch.Orders(s.State.Now(), node), nil
}

// IsRevoked knows no other manager.
func (s *SoloCluster) IsRevoked([]byte) bool { return false }

// Seen does nothing.
func (s *SoloCluster) Seen(string) {}

// ListFolder asks Folders. Without it, no folder exists.
func (s *SoloCluster) ListFolder(ctx context.Context, node, path string) (fsm.FolderListing, error) {
	if s.Folders == nil {
		return fsm.FolderListing{Missing: true}, nil
	}
	return s.Folders(ctx, node, path)
}

// AnswerFolder does nothing.
func (s *SoloCluster) AnswerFolder(context.Context, string, fsm.FolderAnswer) error { return nil }

// RecordDiskFault does nothing.
func (s *SoloCluster) RecordDiskFault(_, _ string) {}

// RecordProbe does nothing.
func (s *SoloCluster) RecordProbe(string, fsm.AddressProbe) {}

// HasReached is true for all storages but Untried.
func (s *SoloCluster) HasReached(storage string) bool { return storage != s.Untried }

// Gossip returns the node's entry in GossipStatus.
func (s *SoloCluster) Gossip(node string) fsm.GossipStatus { return s.GossipStatus[node] }

// Tunnels returns the node's entry in NodeTunnels.
func (s *SoloCluster) Tunnels(node string) []string { return s.NodeTunnels[node] }

// SetProgress records the progress of runs.
func (s *SoloCluster) SetProgress(all []fsm.Progress) {
	s.Mu.Lock()
	defer s.Mu.Unlock()

	for _, p := range all {
		s.progress[p.Run] = p
	}

	close(s.changed)
	s.changed = make(chan struct{})
}

// Progress returns the progress of a run.
func (s *SoloCluster) Progress(run string) (fsm.Progress, bool) {
	s.Mu.Lock()
	defer s.Mu.Unlock()
	p, ok := s.progress[run]
	return p, ok
}

// Progresses returns the progress of all runs.
func (s *SoloCluster) Progresses() []fsm.Progress {
	s.Mu.Lock()
	defer s.Mu.Unlock()

	var all []fsm.Progress
	for _, p := range s.progress {
		all = append(all, p)
	}

	return all
}

// ProgressChanged returns a channel that the next SetProgress closes.
func (s *SoloCluster) ProgressChanged() <-chan struct{} {
	s.Mu.Lock()
	defer s.Mu.Unlock()
	return s.changed
}

// GossipKey returns a fixed key.
func (s *SoloCluster) GossipKey() []byte { return []byte("gossip") }

// Leadership returns that of ClusterStatus.
func (s *SoloCluster) Leadership() backend.Leadership { return s.Status().Leadership }

// WrongClocks returns ClockOffsets.
func (s *SoloCluster) WrongClocks() map[string]time.Duration { return s.ClockOffsets }

// Status returns ClusterStatus with the current indexes.
func (s *SoloCluster) Status() backend.Status {
	s.Mu.Lock()
	defer s.Mu.Unlock()

	status := s.ClusterStatus
	status.CommitIndex = s.State.Now().Index
	status.AppliedIndex = status.CommitIndex

	return status
}

// TransferLeadership records the manager in NextLeader.
func (s *SoloCluster) TransferLeadership(_ context.Context, to string) error {
	s.NextLeader = to
	return nil
}

// RemoveMember records the member in Removed.
func (s *SoloCluster) RemoveMember(_ context.Context, id string) error {
	s.Removed = id
	return nil
}

// TryLogin returns Wait, and records an attempt that must wait.
func (s *SoloCluster) TryLogin(_ context.Context, account, from string) time.Duration {
	s.Mu.Lock()
	defer s.Mu.Unlock()
	if s.Wait > 0 {
		s.Logins = append(s.Logins, account+" "+from+" put off")
	}

	return s.Wait
}

// RecordLogin records an attempt in Logins.
func (s *SoloCluster) RecordLogin(_ context.Context, account, from string, ok bool) {
	s.Mu.Lock()
	defer s.Mu.Unlock()
	s.Logins = append(s.Logins, fmt.Sprint(account, " ", from, " ", ok))
}

// SaveSnapshot returns a snapshot of the state.
func (s *SoloCluster) SaveSnapshot(context.Context) (io.ReadCloser, error) {
	var buf bytes.Buffer
	if err := s.State.Now().WriteSnapshot(&buf); err != nil {
		return nil, err
	}
	return io.NopCloser(&buf), nil
}

// RestoreSnapshot records the snapshot in Restored.
func (s *SoloCluster) RestoreSnapshot(_ context.Context, from io.Reader) error {
	data, err := io.ReadAll(from)
	s.Restored = data
	return err
}
