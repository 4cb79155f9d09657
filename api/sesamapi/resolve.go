package sesamapi

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"slices"

	"bcm/api/preview"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// ConflictDecision resolves conflicts of one kind. It needs one of name, names and all, and one of take, link and
// local.
type ConflictDecision struct {
	Kind  string   `json:"kind"`
	Name  string   `json:"name,omitempty" client:"plain"`
	Names []string `json:"names,omitempty"`

	// Decide about all objects of the kind that wait for this decision
	All bool `json:"all,omitempty"`

	// Version to keep: cluster, or the id or name of a SEP sesam server. It links no user or group
	Take string `json:"take,omitempty" client:"plain"`

	// Servers whose object is the cluster's of that name, or * for all. An account keeps its groups and its
	// password
	Link []string `json:"link,omitempty"`

	// Servers that keep their own object, or * for all
	Local []string `json:"local,omitempty"`

	// With one name: index of the conflict that you saw; if absent, the current conflict is resolved
	Index uint64 `json:"index,omitempty"`

	// Only report what would change
	DryRun bool `json:"dry_run,omitempty"`

	// The digest of a dry run. If the changes are no longer the same, none is made
	Digest string `json:"digest,omitempty"`
}

// ConflictAnswer is the result of resolving conflicts.
type ConflictAnswer struct {
	Kind string `json:"kind"`
	Name string `json:"name"`

	// The version that was kept
	Taken string `json:"taken"`

	// Number of remaining conflicts
	Left int `json:"left"`

	// Changes of access, gains first
	People []preview.AccessChange `json:"people,omitempty"`

	// Objects that the decision applies to
	Decided []DecisionTarget `json:"decided,omitempty"`

	// Objects that all or * has left out
	Skipped []DecisionTarget `json:"skipped,omitempty"`

	// Things that the decision doesn't settle, each with the next step
	Notes []string `json:"notes,omitempty"`

	// Identifies the changes. Send it to make exactly those of a dry run
	Digest string `json:"digest,omitempty"`
}

// DecisionTarget is an object that a decision is about.
type DecisionTarget struct {
	Name string `json:"name"`

	// Name of the server; with take, the origin that is kept
	Server string `json:"server"`

	// The reason why it is left out
	Reason string `json:"reason,omitempty"`
}

func (in *ConflictDecision) check() error {
	isOne := func(given ...bool) bool { return len(slices.DeleteFunc(given, func(b bool) bool { return !b })) == 1 }

	switch {
	case !fsm.RemoteKind(in.Kind).IsSynced():
		return rest.Invalid("kind", "%q is not one of user, group, external-group, credential, acl", in.Kind)
	case !isOne(in.Name != "", len(in.Names) > 0, in.All):
		return rest.Invalid("body", "give exactly one of name, names and all")
	case !isOne(in.Take != "", len(in.Link) > 0, len(in.Local) > 0):
		return rest.Invalid("body", "give exactly one of take, link and local")
	case in.Index != 0 && (in.All || len(in.Names) > 1):
		return rest.Invalid("index", "is only possible with one name; send the digest of a dry run instead")
	}

	return nil
}

// resolution turns a decision into commands, and tries them on a copy of the state.
type resolution struct {
	*rest.Call
	in       *ConflictDecision
	kind     fsm.RemoteKind
	names    []string
	trial    *rest.Call
	commands []fsm.Command
	answer   ConflictAnswer
}

func resolveConflict(c *rest.Call, in *ConflictDecision) (ConflictAnswer, error) {
	if err := in.check(); err != nil {
		return ConflictAnswer{}, err
	}

	r := &resolution{
		Call:   c,
		in:     in,
		kind:   fsm.RemoteKind(in.Kind),
		names:  table.SortedSet(in.Names),
		trial:  c.Rehearsal(),
		answer: ConflictAnswer{Kind: in.Kind, Name: in.Name, Taken: in.Take},
	}
	if in.Name != "" {
		r.names = []string{in.Name}
	}

	err := r.plan()
	if in.DryRun {
		r.answer.Left = len(visibleConflicts(r.trial))
		return r.answer, err
	}

	// The leader has the last word on a single choice, and audits its refusal. It also answers a repeated request.
	isSingle := in.Name != "" && in.Take != "" && in.Digest == ""
	switch {
	case isSingle || c.IsRepeated() && in.Take != "":
		_, err = c.Apply(&command.ResolveConflict{
			Kind:   r.kind,
			Name:   in.Name,
			Winner: in.Take,
			Index:  in.Index,
		})
	case c.IsRepeated():
		_, err = c.Apply(&command.PairObjects{Kind: r.kind})
	case err == nil:
		err = r.apply()
	}

	r.answer.Left = len(visibleConflicts(c))
	return r.answer, err
}

func (r *resolution) plan() error {
	plan := r.planPairings
	if r.in.Take != "" {
		plan = r.planTakes
	}
	if err := cmp.Or(r.checkIndex(), plan()); err != nil {
		return err
	}

	r.answer.People = preview.Between(r.Call, r.View, r.trial.View)
	r.answer.Digest = hex.EncodeToString(table.Digest(table.MustEncode([]any{r.commands, r.answer.People}))[:12])
	if cmp.Or(r.in.Digest, r.answer.Digest) != r.answer.Digest {
		return fsm.Errorf(fsm.Precondition, "the grid has changed since the preview; look at the changes again")
	}

	return nil
}

func (r *resolution) checkIndex() error {
	if r.in.Index == 0 || r.in.Index == fsm.ValueOf(sesamsync.SyncConflict(r.View.Tables, r.kind, r.names[0])).Index {
		return nil
	}
	return fsm.Errorf(fsm.Precondition, "the conflict about %s %q has changed; read it again", r.kind, r.names[0])
}

// try rehearses the command for one object. A refusal is an error only if the request has named that object.
func (r *resolution) try(cmd fsm.Command, target DecisionTarget, isNamed bool) (accepted bool, err error) {
	switch _, err = r.trial.Apply(cmd); {
	case err == nil:
		r.answer.Decided = append(r.answer.Decided, target)
	case isNamed:
		return false, err
	default:
		target.Reason = err.Error()
		r.answer.Skipped = append(r.answer.Skipped, target)
	}

	return err == nil, nil
}

// apply gives the request's id only to the last command, because the log takes each id once.
func (r *resolution) apply() (err error) {
	for i, cmd := range r.commands {
		if i == len(r.commands)-1 {
			_, err = r.Apply(cmd)
		} else {
			_, err = r.ApplyBy(r.Context(), "user:"+r.User.Name, cmd)
		}

		if err != nil && i > 0 {
			return fsm.Errorf(fsm.CodeOf(err), "only %d of %d conflicts were resolved: %v", i, len(r.commands), err)
		}
		if err != nil {
			return err
		}
	}

	return nil
}

func (r *resolution) note(text string, args ...any) {
	r.answer.Notes = append(r.answer.Notes, fmt.Sprintf(text, args...))
}
