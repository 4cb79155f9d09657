package plan

import (
	"slices"
	"strconv"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// Sync manages SEP sesam servers. It assigns each server to a node that monitors it, and brings
// managed servers to the state that the cluster wants. Each server gets one order at a time, with
// the differences that were observed. A difference is drift if the cluster has changed nothing
// there; the server's policy says how to handle it.
func Sync(v *fsm.View, now time.Time) (cmds []fsm.Command, next time.Time) {
	return SyncFrom("")(v, now)
}

// SyncFrom is like [Sync], but prefers the leader, which has that id, to the other managers.
func SyncFrom(leader string) Func {
	return func(v *fsm.View, now time.Time) ([]fsm.Command, time.Time) {
		s := syncPass{v: v, now: now, leader: leader}
		return s.run()
	}
}

func (s *syncPass) run() (cmds []fsm.Command, next time.Time) {
	v := s.v
	if v.Servers.Len() == 0 {
		return nil, time.Time{}
	}

	s.expirePasswords()
	for server := range v.Servers.All() {
		if server.Disabled {
			continue
		}
		if s.assignMonitor(server) {
			continue // the next pass knows the new node
		}
		if server.ReadAt != 0 && server.Reachable() && s.isDue(server.ReadAt.Add(fsm.MaxUnread)) {
			s.cmds = append(s.cmds, &command.MarkUnread{ID: server.ID, ReadAt: server.ReadAt})
		}

		if sesamsync.InMaintenance(v.Tables, server) {
			continue // the server is only monitored; changes follow after the maintenance
		}

		s.assignJobs(server)
		s.compare(server)
	}

	return s.cmds, s.next
}

// syncPass decides about all servers of one view.
type syncPass struct {
	v      *fsm.View
	now    time.Time
	leader string
	cmds   []fsm.Command
	next   time.Time
}

// isDue reports whether a time has come.
func (s *syncPass) isDue(at table.Time) bool {
	if t := at.Time(); t.After(s.now) {
		s.next = earlier(s.next, t)
		return false
	}
	return true
}

// expirePasswords deletes passwords that waited too long for servers that did not come back.
func (s *syncPass) expirePasswords() {
	for _, p := range s.v.Passwords.Walk("expires", false, nil) {
		if !s.isDue(p.Expires) {
			return
		}
		s.cmds = append(s.cmds, &command.ExpirePassword{ID: p.ID})
	}
}

// assignJobs gives waiting orders of a server to the node that monitors it.
func (s *syncPass) assignJobs(server *fsm.SesamServer) {
	s.assignJobsInIndex("sync", server)
	s.assignJobsInIndex("launched", server)
	s.assignJobsInIndex("change", server)
}

// assignJobsInIndex assigns the waiting jobs of a server that an index of the jobs lists.
func (s *syncPass) assignJobsInIndex(index string, server *fsm.SesamServer) {
	for j := range s.v.Jobs.By(index, server.ID) {
		if !j.Status.Waits() || readyMonitor(s.v, server.Monitor) == "" {
			continue
		}

		if s.isDue(table.At(waitingJob(j).retryAt(maxRunRetryPause))) {
			s.cmds = append(s.cmds, &command.AssignJob{
				ID:      j.ID,
				From:    j.Status,
				Attempt: j.Attempt,
				Node:    server.Monitor,
			})
		}
	}
}

// compare compares a managed server with its desired state.
func (s *syncPass) compare(server *fsm.SesamServer) {
	if server.Mode != fsm.Managed || !server.Reachable() {
		return
	}
	if server.Sync.TakingOver || server.Sync.Reporting || s.v.Jobs.Count("sync", server.ID) > 0 {
		return // wait for the work in progress
	}

	steps := sesamsync.Differences(s.v, server)
	revision := sesamsync.Revision(s.v.Tables)
	changed := sesamsync.ClusterChanges(s.v.Tables, server, steps)
	fresh := slices.DeleteFunc(slices.Clone(changed), func(step fsm.Step) bool { return step.Refused })
	hasDrift := len(changed) < len(steps) || len(server.Sync.Drift) > 0

	switch {
	case len(steps) == 0:
		if !server.Sync.Compared(revision) || server.Sync.Failures > 0 || len(server.Sync.Drift) > 0 {
			s.cmds = append(s.cmds, &command.MarkInSync{ID: server.ID, Revision: revision})
		}
	case (server.Policy != fsm.RepairDrift || hasDrift) &&
		len(fresh) == 0 &&
		s.handleDrift(server, fsm.WithoutSteps(steps, changed), fsm.StepHashes(changed), revision):
	case len(changed) == 0: // all changes of the cluster have arrived
	case s.isDue(server.Sync.RetryAt):
		s.createSyncJob(server, changed, revision)
	case len(server.Sync.Refused) > 0:
		s.createSyncJob(server, fresh, revision)
	}
}

// createSyncJob creates an order to carry out steps on a server, if there are any.
func (s *syncPass) createSyncJob(server *fsm.SesamServer, steps []fsm.Step, revision uint64) {
	if len(steps) == 0 {
		return
	}

	cmd := &command.CreateSync{
		ID: fsm.DeriveID("sync", server.ID, strconv.FormatUint(server.Index, 10),
			strconv.FormatUint(revision, 10)),
		Server:   server.ID,
		From:     server.Index,
		Revision: revision,
		Steps:    steps[:min(len(steps), fsm.MaxSteps)],
	}

	s.cmds = append(s.cmds, cmd)
}

// handleDrift handles changes that were made on a server according to its policy, and reports
// whether there was anything to do. steps excludes pendingChanges, the cluster's own changes that
// the server still lacks.
func (s *syncPass) handleDrift(
	server *fsm.SesamServer,
	steps []fsm.Step,
	pendingChanges []uint64,
	revision uint64,
) bool {
	noted := make(map[uint64][]string)
	for _, d := range server.Sync.Drift {
		noted[d.Wish] = d.Fields
	}

	adoptable := func(step fsm.Step) bool { // changes left to a person are not adopted again
		fields, left := noted[step.Wish]
		if left && slices.Equal(fields, step.Fields) {
			return false
		}

		return step.Adoptable() || step.Do == fsm.DisableStep
	}

	drift := fsm.Drift(steps)
	hasRecovered := len(pendingChanges) == 0 && server.Sync.Failures > 0

	switch {
	case server.Sync.Compared(revision) && fsm.SameDrift(drift, server.Sync.Drift) && !hasRecovered:
		return false
	case server.Policy == fsm.AdoptDrift && slices.ContainsFunc(steps, adoptable):
		s.cmds = append(s.cmds, &command.AdoptDrift{
			ID:       server.ID,
			Revision: revision,
			From:     server.Index,
		})
	default:
		s.cmds = append(s.cmds, &command.RecordDrift{
			ID:           server.ID,
			Drift:        drift,
			PendingSteps: pendingChanges,
			Revision:     revision,
			From:         server.Index,
		})
	}

	return true
}
