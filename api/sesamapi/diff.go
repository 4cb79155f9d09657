package sesamapi

import (
	"time"

	"bcm/api/model"
	"bcm/api/preview"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// SyncStep is a change that would bring a server closer to the state that the cluster wants.
type SyncStep struct {
	// create, change, disable or remove
	Do string `json:"do"`

	// user, group, external-group, credential or acl
	Kind string `json:"kind"`

	Name string `json:"name"`

	// Fields that differ
	Fields []string `json:"fields"`

	// Desired state; null if the object is to be removed
	Wanted *SyncFact `json:"wanted"`

	// Current state; null if the server lacks the object
	Found *SyncFact `json:"found"`

	ChangedThere

	// Whether the server refused the change or did not apply it; it is retried at retry_at
	Refused bool `json:"refused"`

	Hold
}

// Hold says why a change waits for a person under every drift policy.
type Hold struct {
	// Set if the change waits for a person: unlinked, name-taken, take-over, disabled, denial, limited, entries,
	// unreadable, unseen, doubt, password, renamed or upgrade
	Held string `json:"held,omitempty"`

	// The reason for held, in words
	Reason string `json:"reason,omitempty"`
}

func showHold(h fsm.HoldReason) Hold { return Hold{string(h), h.Explain()} }

// ChangedThere says when and by whom an object was changed on a server, if the server reports
// it.
type ChangedThere struct {
	// Time of the change on the server; null if unknown
	ChangedAt *time.Time `json:"changed_at"`

	// Author of the change on the server; null if unknown
	ChangedBy *string `json:"changed_by"`
}

func showRemoteChange(at table.Time, by string) ChangedThere {
	c := ChangedThere{ChangedAt: model.TimeOrNil(at)}
	if by != "" {
		c.ChangedBy = &by
	}
	return c
}

// SyncFact has the fields of an object that the cluster synchronises.
type SyncFact struct {
	Enabled bool     `json:"enabled"`
	Groups  []string `json:"groups"`
	Comment string   `json:"comment"`
	Rights  []string `json:"rights"`

	// For a group: its roles, if they are known
	Roles []string `json:"roles,omitempty"`

	// For a credential: the directory
	Directory *Directory `json:"directory,omitempty"`
}

// SyncDiff lists the differences between a server and the cluster.
type SyncDiff struct {
	// Name of the server
	Node string `json:"node"`

	// standalone or managed; for a standalone server, the steps show what managed mode would change
	Mode string `json:"cluster_mode"`

	Revision uint64     `json:"revision"`
	Steps    []SyncStep `json:"steps"`

	// Effects of the steps that are not held, gains first
	People []preview.AccessChange `json:"people,omitempty"`

	// Effects of managing the server with take_over; for a managed server only on request
	WithTakeOver *TakeOverPreview `json:"with_take_over,omitempty"`

	// Things that can't be synchronised with the server, such as users
	Unsynced []string `json:"unsynced,omitempty"`

	// Users and groups that exist only on the server, and that take_over would add to the cluster
	TakeOver []string `json:"take_over"`

	// Enabled users whose password the server does not have; they must log in to bcm, or set it again
	MissingPasswords []string `json:"missing_passwords,omitempty"`

	// Withdrawals of access that wait while the server is disabled, unreachable or in maintenance, in words
	Missed []string `json:"missed_withdrawals,omitempty"`

	// Whether the server is unreachable, so that the differences may be outdated
	Stale bool `json:"stale"`
}

// visibleDiff returns the differences between a server and the cluster that the user may see. Steps that a
// synchronisation by this user would release are not held.
func visibleDiff(c *rest.Call, s *fsm.SesamServer) SyncDiff {
	if len(s.Sync.Drift) > 0 && s.Reachable() && !sesamsync.InMaintenance(c.View.Tables, s) {
		c = c.Rehearsal()
		_, _ = c.Apply(&command.RetrySync{IDs: []string{s.ID}}) // after a refusal, the steps stay held
		s, _ = c.View.Servers.Get(s.ID)
	}

	v := c.View
	out := SyncDiff{
		Node:     model.NodeName(v, s.ID),
		Mode:     string(s.Mode),
		Revision: sesamsync.Revision(v.Tables),
		Steps:    []SyncStep{},
		TakeOver: []string{},
		Stale:    !s.Reachable(),
		People:   preview.Pending(c, s),
		Unsynced: sesamsync.Unsynced(v.Tables, s),
	}

	for _, m := range importable(v, s) {
		out.TakeOver = append(out.TakeOver, string(m.Kind)+"/"+m.Name)
	}

	for _, w := range sesamsync.MissedWithdrawals(v, s) {
		if seesRemoteObject(c, s.ID, w.Kind, w.Name) {
			out.Missed = append(out.Missed, w.String())
		}
	}

	_, out.MissingPasswords = sesamsync.UsersLackingPassword(v.Tables, s.ID)
	for _, step := range sesamsync.Differences(v, s) {
		if !seesRemoteObject(c, s.ID, step.Kind, step.Name) {
			continue
		}

		one := SyncStep{
			Do:      string(step.Do),
			Kind:    string(step.Kind),
			Name:    step.Name,
			Fields:  model.List(step.Fields),
			Found:   showFacts(step.Was),
			Refused: step.Refused,
			Hold:    showHold(step.Held),
		}

		if m, ok := v.RemoteObject(s.ID, step.Kind, step.Name); ok {
			one.ChangedThere = showRemoteChange(m.Changed, m.ChangedBy)
		}

		if step.Do != fsm.RemoveStep {
			one.Wanted = showFacts(&step.Facts)
		}

		out.Steps = append(out.Steps, one)
	}

	return out
}

func showFacts(f *fsm.Facts) *SyncFact {
	if f == nil {
		return nil
	}

	out := &SyncFact{
		Enabled: f.Enabled,
		Groups:  model.List(f.Groups),
		Comment: f.Comment,
		Rights:  model.List(f.Rights),
		Roles:   f.Roles,
	}

	if f.Directory != nil {
		d := showDirectory(f.Directory)
		out.Directory = &d
	}

	return out
}

func syncDiff(c *rest.Call) (SyncDiff, error) {
	s, err := findServer(c, c.PathParam("node"))
	if err != nil {
		return SyncDiff{}, err
	}

	out := visibleDiff(c, s)
	isAsked, err := c.BoolParam("take_over")
	if isAsked || s.Mode == fsm.Standalone {
		out.WithTakeOver = previewTakeOver(c, s)
	}

	return out, err
}
