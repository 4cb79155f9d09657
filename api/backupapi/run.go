package backupapi

import (
	"slices"
	"time"

	"bcm/api/backend"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/placement"
)

// Run has the fields that backups, restores and verifications share.
type Run struct {
	// queued, assigned, running, succeeded, warning, failed, cancelled, interrupted or deleted;
	// unknown for some backups of SEP sesam servers
	Status string `json:"status"`

	Attempt int32 `json:"attempt"`

	// Whether cancellation was requested
	Cancelling bool `json:"cancelling"`

	// Name of the node that runs it or ran it last
	Node string `json:"node"`

	StartedAt  *time.Time `json:"started_at"`
	FinishedAt *time.Time `json:"finished_at"`
	Error      *string    `json:"error"`

	// Time of the next attempt after a failure
	RetryAt *time.Time `json:"retry_at"`

	Stats Stats `json:"stats"`

	// Progress; only while it runs
	Progress *Progress `json:"progress,omitempty"`

	// Reason why it can't start yet, or can't go on; only while it waits
	WaitsFor *Wait `json:"waits_for,omitempty"`

	// Parts and readers; only if it is divided
	Division *DivisionSummary `json:"division,omitempty"`
}

// Wait says what a run waits for.
type Wait struct {
	// The reason for people
	Text string `json:"text" example:"storage-2, which has the data of web-1, is offline"`

	// Name of the node, if it waits for a certain one
	Node string `json:"node,omitempty"`

	// Time at which this node was last online, or of the last progress
	Since *time.Time `json:"since,omitempty"`

	// Whether it only waits for other runs, so that nobody needs to act
	InTurn bool `json:"in_turn,omitempty"`
}

func showWait(v *fsm.View, w placement.Wait) *Wait {
	if w.Text == "" {
		return nil
	}

	out := &Wait{Text: w.Text, Since: model.TimeOrNil(w.Since), InTurn: w.InTurn}
	if w.Node != "" {
		out.Node = model.NodeName(v, w.Node)
	}

	return out
}

// Stats are the statistics of a finished run.
type Stats struct {
	Files int64 `json:"files"`
	Bytes int64 `json:"bytes"`

	// Files that are new since the previous backup
	NewFiles int64 `json:"new_files"`

	// Bytes written to storage
	NewBytes int64 `json:"new_bytes"`

	Warnings int64 `json:"warnings"`

	// Restore only: existing files and links that were left unchanged
	Skipped int64 `json:"skipped,omitempty"`

	// Prune only: deleted blobs
	Deleted int64 `json:"deleted,omitempty"`

	// Prune only: unused blobs that are still too new to delete
	Young int64 `json:"young,omitempty"`

	// Prune only: bytes in partly used packs that are left for a further bcm storage space --free
	Unused int64 `json:"unused,omitempty"`
}

// Progress is the progress of a run.
type Progress struct {
	Phase string `json:"phase"`
	Files int64  `json:"files"`
	Bytes int64  `json:"bytes"`

	// 0 if unknown
	TotalFiles int64 `json:"total_files"`

	// 0 if unknown
	TotalBytes int64 `json:"total_bytes"`

	// Bytes written to storage
	Uploaded int64 `json:"uploaded"`

	Errors int64 `json:"errors"`

	// Bytes per second
	Rate int64 `json:"rate"`

	// Estimated remaining time, as a duration; empty if unknown
	ETA string `json:"eta" example:"12s"`

	// Estimated remaining time in seconds; absent if unknown
	ETASeconds int64 `json:"eta_seconds,omitempty"`

	// Current item, for example a file
	Item string `json:"item"`
}

// ShowProgress converts the progress of a run to its JSON type.
func ShowProgress(p fsm.Progress) *Progress {
	out := &Progress{
		Phase:      p.Phase,
		Files:      p.Files,
		Bytes:      p.Bytes,
		TotalFiles: p.TotalFiles,
		TotalBytes: p.TotalBytes,
		Uploaded:   p.Uploaded,
		Errors:     p.Errors,
		Rate:       p.Rate,
		Item:       p.Item,
	}

	if p.ETA > 0 {
		out.ETASeconds = p.ETA
		out.ETA = (time.Duration(p.ETA) * time.Second).String()
	}

	return out
}

func showRun(a *rest.API, v *fsm.View, id string, r *fsm.Run, stats fsm.Stats) Run {
	out := Run{
		Status:     string(r.Status),
		Attempt:    r.Attempt,
		Cancelling: r.Cancel && r.Status.Live(),
		StartedAt:  model.TimeOrNil(r.StartedAt),
		FinishedAt: model.TimeOrNil(r.FinishedAt),
		RetryAt:    model.TimeOrNil(r.RetryAt),
		Error:      rest.NullIfEmpty(r.Error),
		Stats:      Stats(stats),
		Division:   SummariseDivision(v, id),
	}
	if r.Node != "" {
		out.Node = model.NodeName(v, r.Node)
	}

	if r.Status.Live() {
		p, ok := a.Cluster.Progress(id)
		if ok && p.Attempt == r.Attempt {
			out.Progress = ShowProgress(p)
			if p.Phase == fsm.WaitingPhase {
				out.WaitsFor = &Wait{Text: p.Item}
			}
			if p.Stalled > 0 && out.WaitsFor != nil {
				out.WaitsFor.Since = new(a.Now().Add(-p.Stalled).Truncate(time.Second))
			}
		}
	}

	if out.WaitsFor == nil && r.Status.Live() {
		out.WaitsFor = clockWait(a, v, r.Node, out.Progress != nil)
	}
	if out.WaitsFor == nil && !r.Status.Ended() {
		out.WaitsFor = managersWait(a)
	}

	return out
}

// clockWait returns a reason if a node's clock keeps it from making connections. It stays online through its old
// one, but can't say what its runs wait for.
func clockWait(a *rest.API, v *fsm.View, node string, hasReported bool) *Wait {
	n, ok := v.Nodes.Get(node)
	if !ok || hasReported && !n.IsUnreachable() {
		return nil
	}
	if offset, isWrong := a.Cluster.WrongClocks()[node]; isWrong {
		return &Wait{Text: n.Name + " reports no progress, and " + fsm.ClockFault(offset), Node: n.Name}
	}

	return nil
}

// managersWait returns a reason if no run can start or end, although the managers may have a leader.
func managersWait(a *rest.API) *Wait {
	s := a.Cluster.Status()
	if s.HasMajority() || !slices.ContainsFunc(s.Voters(), func(m backend.Member) bool { return m.Full != "" }) {
		return nil
	}

	return &Wait{Text: "the managers can record nothing, because their disks are full"}
}

func runStatuses() []string {
	return rest.Strings([]fsm.Status{fsm.Queued, fsm.Assigned, fsm.Running, fsm.Succeeded, fsm.Warning, fsm.Failed,
		fsm.Cancelled, fsm.Interrupted, fsm.Deleted})
}
