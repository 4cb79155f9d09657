package configapi

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
)

// Plan lists the changes of a request. Objects that stay as they are don't appear.
type Plan struct {
	// Changes that delete backups come first
	Changes []ObjectChange `json:"changes"`

	// Parts of the file that can't be applied yet, and what they wait for
	Waiting []string `json:"waiting,omitempty"`

	// Whether the changes were made; false after a dry run
	Applied bool `json:"applied"`

	// Identifies the changes. Send it to make exactly those of a dry run
	Digest string `json:"digest"`
}

// ObjectChange is the change of one object.
type ObjectChange struct {
	// create, update or remove
	Action string `json:"action"`

	// Kind of the object, such as task
	Kind string `json:"kind"`

	Name string `json:"name"`

	// Line of the file
	Line int `json:"line,omitempty"`

	Fields []rest.FieldChange `json:"fields"`

	// A task's retention as a whole, such as all or 7 daily, if it changes
	Retention *rest.FieldChange `json:"retention,omitempty"`

	// Backups that are deleted because a retention changes, or the time zone of its days
	Deletes []rest.Deletion `json:"deletes,omitempty"`

	// Effects of the change, such as new access for users or lost secrets
	Consequences []string `json:"consequences,omitempty"`

	// Why a second user must approve the change first
	NeedsApproval string `json:"needs_approval,omitempty"`

	// Id of the approval for which the change waits
	Approval string `json:"approval,omitempty"`

	// Key that signs the messages to a new webhook; only shown once
	Key string `json:"key,omitempty"`
}

const (
	createAction = "create"
	updateAction = "update"
	removeAction = "remove"
)

// plannedChange is a change with the step that makes it.
type plannedChange struct {
	ObjectChange

	kind    *kind
	step    rest.Step
	entry   *entry // nil if no file asks for it
	before  object // nil unless it is an update
	derived object // see kind.complete
	later   object // see kind.later

	// command replaces the step. It gets the view, because an import gives other ids in a rehearsal.
	command func(v *fsm.View) fsm.Command
}

// planner rehearses changes, and then makes them.
type planner struct {
	call, trial *rest.Call
	changes     []*plannedChange

	mistakes []error
	refused  []fsm.ObjectRef // the objects with mistakes

	waits
}

// newPlanner starts from the newest state, since an older one may lack objects.
func newPlanner(c *rest.Call) (_ *planner, err error) {
	latest, err := c.LatestView(rest.CallTimeout)
	if err != nil {
		return nil, err
	}

	c.View = latest
	return &planner{call: c, trial: c.Rehearsal()}, nil
}

// rehearse tries a change, and keeps it if it has an effect. Values that are only written differently have none.
func (p *planner) rehearse(change *plannedChange) error {
	k := change.kind
	change.Kind = k.noun

	var after object
	before := p.trial.View
	err := change.run(p.trial, &after)
	if err == nil && len(change.later) > 0 {
		after = nil
		err = p.trial.Invoke(k.step(k.show, change.Name, nil), &after)
	}

	if approval := rest.PendingApproval(err); approval != nil {
		change.NeedsApproval, change.Deletes = approval.Reason, approval.Deletes
		if p.call.View.Approvals.Has(approval.ID) { // it was requested before
			change.Approval = approval.ID
		}

		requested, _ := asJSON(change.step.Body) // the step has encoded it too
		after = object{}
		maps.Copy(after, change.before)
		maps.Copy(after, asObject(requested))
		maps.Copy(after, change.later)
	} else if err != nil {
		return change.explain(err)
	} else if after != nil && k.adapt != nil {
		k.adapt(p.trial.View, after)
	}

	change.describe(after)
	change.Consequences = append(p.consequences(change, before, p.trial.View), gainsOnServers(after)...)

	if change.Action != updateAction || len(change.Fields) > 0 {
		p.changes = append(p.changes, change)
	}

	return nil
}

// run makes the requests of a change, and decodes the first answer.
func (c *plannedChange) run(call *rest.Call, answer any) error {
	if c.command != nil {
		cmd := c.command(call.View)
		err := call.Filter().CheckChange(cmd)
		if err == nil { // not with Apply, which takes the request's id for that of a single command
			_, err = call.ApplyBy(call.Context(), "user:"+call.User.Name, cmd)
		}

		return err
	}

	err := call.Invoke(c.step, answer)
	if len(c.later) == 0 || err != nil && rest.PendingApproval(err) == nil {
		return err
	}

	return cmp.Or(c.kind.finish(call, c.Name, c.later), err)
}

// describe lists the fields that change.
func (c *plannedChange) describe(after object) {
	k := c.kind
	if c.Action != removeAction {
		c.Fields = k.form.compare("", k.form.fill(c.before, nil), k.form.fill(after, nil))
	}

	c.Fields = model.List(slices.DeleteFunc(c.Fields, func(f rest.FieldChange) bool {
		return slices.Contains(k.derived, f.Field) || c.Action == createAction && f.Field == k.key
	}))

	if k == tasks && c.Action == updateAction {
		c.Retention = retentionChange(c.before, after)
	}
	if c.derived["url"] != nil {
		c.Fields = append(c.Fields, rest.FieldChange{Field: "url", New: "(secret)"})
	}
	if name := c.derived.text("repository"); name != "" {
		c.Fields = append(c.Fields, rest.FieldChange{Field: "repository", New: name})
	}
}

// explain adds the object and its line to the error of a change.
func (c *plannedChange) explain(err error) error {
	refusal, ok := errors.AsType[*fsm.Error](err)
	if !ok {
		return err
	}

	place := strings.TrimSpace(c.kind.noun + " " + c.Name)
	if c.entry != nil {
		field := ""
		if len(refusal.Fields) > 0 {
			field = refusal.Fields[0].Field
		}

		place = fmt.Sprintf("line %d: %s", c.entry.lineOf(field), place)
	}

	code := refusal.Code
	if code == fsm.NotFound { // the request itself has found its route
		code = fsm.Invalid
	}

	explained := fsm.Errorf(code, "%s: %s", place, refusal.Message)
	explained.Missing = refusal.Missing
	explained.Names = refusal.Names
	explained.Mentions = refusal.Mentions

	return explained
}

// finish makes the changes, unless the request is a dry run.
func (p *planner) finish(confirmed Confirmation) (Plan, error) {
	p.countDeletions()

	digest := sha256.New()
	for _, change := range p.changes {
		fmt.Fprintf(digest, "%q %q %q %q\n", change.Action, change.Kind, change.Name, change.Fields)
		for i, d := range change.Deletes {
			fmt.Fprintln(digest, d.Task, d.Backups)
			if confirmed.DryRun {
				change.Deletes[i].Change = ""
			}
		}
	}

	plan := Plan{Changes: []ObjectChange{}, Waiting: p.waits.texts(), Applied: !confirmed.DryRun}
	plan.Digest = hex.EncodeToString(digest.Sum(nil)[:12])

	// A request that is repeated after a lost response finds nothing left to do, which needs no confirmation.
	isLeft := func(change *plannedChange) bool { return change.Approval == "" }
	if cmp.Or(confirmed.Digest, plan.Digest) != plan.Digest && slices.ContainsFunc(p.changes, isLeft) {
		return Plan{}, fsm.Errorf(fsm.Precondition, "the grid has changed since the preview; look at the changes again")
	}

	for i, change := range p.changes {
		if plan.Applied && change.Approval == "" {
			if err := p.makeChange(change); err != nil {
				return Plan{}, afterSome(i, len(p.changes), change.explain(err))
			}
		}

		plan.Changes = append(plan.Changes, change.ObjectChange)
	}

	slices.SortStableFunc(plan.Changes, func(a, b ObjectChange) int { return b.deleted() - a.deleted() })
	return plan, nil
}

func (p *planner) makeChange(change *plannedChange) error {
	var answer struct{ Key string }
	err := change.run(p.call, &answer)
	if approval := rest.PendingApproval(err); approval != nil {
		change.NeedsApproval, change.Approval = approval.Reason, approval.ID
		return nil
	}

	change.Key = answer.Key
	return err
}

// afterSome says that a change was refused after others were made. That happens only if the grid changes
// meanwhile, or loses its leader.
func afterSome(made, all int, err error) error {
	if made == 0 {
		return err
	}

	return fsm.Errorf(fsm.Conflict, "the first %d of %d changes were made; repeat the request for the rest: %v",
		made, all, err)
}
