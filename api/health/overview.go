package health

import (
	"cmp"
	"iter"
	"slices"
	"strings"
	"time"

	"bcm/api/backend"
	"bcm/api/listing"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/table"
)

// GridStats has the numbers of the overview. Like the lists, they include the objects of SEP
// sesam servers.
type GridStats struct {
	// Whether frequent tasks have made rows that the filter routine selects
	HasRoutine bool `json:"has_routine,omitempty"`

	Nodes   NodeStats    `json:"nodes"`
	Backups BackupStats  `json:"backups"`
	Clients int          `json:"clients"`
	Tasks   int          `json:"tasks"`
	Users   int          `json:"users"`
	Storage StorageStats `json:"storage"`
	Cluster ClusterStats `json:"cluster"`
}

// NodeStats has the numbers of nodes.
type NodeStats struct {
	Total    int            `json:"total"`
	ByStatus map[string]int `json:"by_status"`
	ByRole   map[string]int `json:"by_role"`

	// Offline agents of clients whose backups are young enough; absent if there are none
	Asleep int `json:"asleep,omitempty"`

	// Nodes by site, role and status
	Cells []NodeCell `json:"cells"`
}

// BackupStats has the numbers of backups.
type BackupStats struct {
	Total    int            `json:"total"`
	ByStatus map[string]int `json:"by_status"`
	Running  int            `json:"running"`
	Queued   int            `json:"queued"`
	LastDay  DayStats       `json:"last_24h"`

	// The last 24 hours, oldest first
	Timeline []SpanStats `json:"timeline"`
}

// DayStats has the numbers of backups that ended in the last 24 hours.
type DayStats struct {
	Succeeded int   `json:"succeeded"`
	Warning   int   `json:"warning"`
	Failed    int   `json:"failed"`
	Bytes     int64 `json:"bytes"`

	// Those with warnings that are far smaller than before
	Suspicious int `json:"suspicious,omitempty"`
}

// ClusterStats summarises the raft group.
type ClusterStats struct {
	Leader           string `json:"leader"`
	Term             uint64 `json:"term"`
	FailureTolerance int    `json:"failure_tolerance"`
	Managers         int    `json:"managers"`
}

// NodeCell counts the nodes with the same site, role and status. A node with two roles is
// counted twice.
type NodeCell struct {
	Site string `json:"site"`
	Role string `json:"role"`

	// Status of the nodes; draining for online nodes that are being drained
	Status string `json:"status"`

	Nodes int `json:"nodes"`
}

// SpanStats counts the backups that ended in a half-hour span.
type SpanStats struct {
	// Start of the span, which lasts half an hour
	From time.Time `json:"from"`

	Succeeded int `json:"succeeded"`
	Warning   int `json:"warning"`
	Failed    int `json:"failed"`
}

func (s *SpanStats) count(result fsm.Status) {
	switch result {
	case fsm.Succeeded:
		s.Succeeded++
	case fsm.Warning:
		s.Warning++
	case fsm.Failed:
		s.Failed++
	}
}

// SpanLength is the length of a span of the timeline.
const SpanLength = 30 * time.Minute

// OverviewInput is what the statistics are computed from.
type OverviewInput struct {
	View   *fsm.View
	Status backend.Status // of the group of managers
	Now    time.Time
	Asleep map[string]bool    // see [SleepingNodes]
	Sees   func(row any) bool // whether access lists let the user see a row; nil if they hide nothing
}

// Overview returns the statistics as the user may see them.
func Overview(in OverviewInput) GridStats {
	v, s := in.View, in.Status
	sees := in.backupVisibility()
	servers := slices.Collect(model.ForeignBackups(v))
	spans, day := in.timeline(servers, sees)

	out := GridStats{
		HasRoutine: v.CountEvents(fsm.RoutineTrail) > 0,
		Nodes: NodeStats{
			ByStatus: make(map[string]int),
			ByRole:   make(map[string]int),
			Cells:    countNodeCells(in.nodes()),
		},
		Backups: BackupStats{
			ByStatus: in.countByStatus(servers, sees),
			LastDay:  day,
			Timeline: spans,
		},
		Storage: storageStats(in.nodes()),
		Clients: countVisible(in, v.Clients, nil) + in.countRemote(fsm.ServerClient),
		Tasks:   countVisible(in, v.Tasks, nil) + in.countRemote(fsm.ServerTask),
		Users:   countVisible(in, v.Users, slices.Collect(model.AllForeign(fsm.ServerUser, model.ForeignUser)(v))),
		Cluster: ClusterStats{
			Leader:           s.LeaderName,
			Term:             s.Term,
			FailureTolerance: s.FailureTolerance,
			Managers:         len(s.Members),
		},
	}

	for n := range in.nodes() {
		out.Nodes.Total++
		out.Nodes.ByStatus[string(n.Status)]++
		if n.Status == fsm.Offline && in.Asleep[n.ID] {
			out.Nodes.Asleep++
		}

		for _, r := range n.Roles {
			out.Nodes.ByRole[r]++
		}
	}

	for _, n := range out.Backups.ByStatus {
		out.Backups.Total += n
	}

	out.Backups.Running = out.Backups.ByStatus[string(fsm.Running)] + out.Backups.ByStatus[string(fsm.Assigned)]
	out.Backups.Queued = out.Backups.ByStatus[string(fsm.Queued)] + out.Backups.ByStatus[string(fsm.Interrupted)]
	return out
}

// nodes returns the nodes that the user may see.
func (in OverviewInput) nodes() iter.Seq[*fsm.Node] {
	return func(yield func(*fsm.Node) bool) {
		for n := range in.View.Nodes.All() {
			if in.Sees != nil && !in.Sees(n) {
				continue
			}
			if !yield(AsKnown(n, in.Status.Leadership, in.Now)) {
				return
			}
		}
	}
}

// countVisible returns the number of objects that the user may see, including those of servers.
func countVisible[T any](in OverviewInput, table table.Table[T], servers []*T) int {
	if in.Sees == nil {
		return table.Len() + len(servers)
	}

	n := 0
	for row := range listing.Chain(table.All(), slices.Values(servers)) {
		if in.Sees(row) {
			n++
		}
	}

	return n
}

// countRemote returns the number of the servers' objects of one kind that the user may see.
func (in OverviewInput) countRemote(kind fsm.RemoteKind) (n int) {
	if in.Sees == nil {
		return in.View.RemoteObjects.Count("kind", string(kind))
	}

	for m := range in.View.RemoteObjects.By("kind", string(kind)) {
		if in.Sees(m) {
			n++
		}
	}

	return n
}

// countByStatus counts the backups that the user may see by status. Without access lists, it reads
// the counts of the cluster's own backups from the index.
func (in OverviewInput) countByStatus(servers []*fsm.Backup, sees func(*fsm.Backup) bool) map[string]int {
	byStatus := make(map[string]int)
	all := slices.Values(servers)
	if in.Sees != nil {
		all = listing.Chain(in.View.Backups.All(), all)
	} else {
		for _, status := range RunStatuses() {
			if n := in.View.Backups.Count("status", string(status)); n > 0 {
				byStatus[string(status)] = n
			}
		}
	}

	for b := range all {
		if sees(b) {
			byStatus[string(b.Status)]++
		}
	}

	return byStatus
}

// backupVisibility returns a function that reports whether the user may see a backup. It caches
// decisions, which makes it fast for many backups.
func (in OverviewInput) backupVisibility() func(*fsm.Backup) bool {
	if in.Sees == nil {
		return func(*fsm.Backup) bool { return true }
	}

	type guardKey struct{ client, task, repository, server, restore string }
	known := make(map[guardKey]bool)
	return func(b *fsm.Backup) bool {
		k := guardKey{
			restore:    in.View.RestoreOf(b),
			client:     b.Client,
			task:       b.Task,
			repository: b.Repository,
			server:     model.ServerOfBackup(b),
		}

		sees, ok := known[k]
		if !ok {
			sees = in.Sees(b)
			known[k] = sees
		}

		return sees
	}
}

// countNodeCells counts nodes by site, role and status, and sorts them in that order.
func countNodeCells(nodes iter.Seq[*fsm.Node]) []NodeCell {
	counts := make(map[NodeCell]int)
	for n := range nodes {
		status := string(n.Status)
		if n.Status == fsm.Online && n.Mode == fsm.Draining {
			status = string(fsm.Draining)
		}

		for _, role := range n.Roles {
			counts[NodeCell{
				Site:   n.Site,
				Role:   role,
				Status: status,
			}]++
		}
	}

	out := make([]NodeCell, 0, len(counts))
	for cell, n := range counts {
		cell.Nodes = n
		out = append(out, cell)
	}

	slices.SortFunc(out, func(a, b NodeCell) int {
		return cmp.Or(strings.Compare(a.Site, b.Site), strings.Compare(a.Role, b.Role),
			strings.Compare(a.Status, b.Status))
	})

	return out
}

// timeline counts the backups that ended in the last 24 hours, per span and in total. Deleted
// backups are included. Spans start at full and half hours, and the last one is still in
// progress. Backups that a SEP sesam server started itself count by their start time.
func (in OverviewInput) timeline(servers []*fsm.Backup, sees func(*fsm.Backup) bool) ([]SpanStats, DayStats) {
	v, now := in.View, in.Now
	var day DayStats
	begin := now.Add(-24 * time.Hour)
	first := begin.UTC().Truncate(SpanLength)
	spans := make([]SpanStats, int(now.Sub(first)/SpanLength)+1)
	for i := range spans {
		spans[i].From = first.Add(time.Duration(i) * SpanLength)
	}

	count := func(result fsm.Status, at table.Time) {
		i := int(at.Sub(table.At(first)) / SpanLength)
		spans[min(i, len(spans)-1)].count(result) // the clock of a node may be slightly ahead
	}

	add := func(b *fsm.Backup, at table.Time) {
		if at < table.At(begin) || !b.IsOfPresent() || !sees(b) {
			return
		}

		count(b.Result(), at)
		if b.Anomaly != "" {
			day.Suspicious++
		}

		day.Bytes += b.Stats.Bytes
	}

	for _, b := range v.Backups.Walk(table.ChangedIndex, true, nil) {
		if b.UpdatedAt < table.At(begin) {
			break
		}
		add(b, b.FinishedAt)
	}

	for _, b := range servers {
		add(b, cmp.Or(b.FinishedAt, b.StartedAt))
	}

	in.countUnlistedRuns(servers, table.At(begin), count)

	for _, span := range spans {
		day.Succeeded += span.Succeeded
		day.Warning += span.Warning
		day.Failed += span.Failed
	}

	return spans, day
}
