package rest

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"slices"
	"time"

	"bcm/api/hiding"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
	"bcm/fsm/spec"
	"bcm/fsm/table"
	"bcm/pki"
)

// Approval is a destructive change that needs the approval of a second user.
type Approval struct {
	Meta

	// Requester of the change, such as user:ada
	By string `json:"by"`

	// The requested action, such as task.update
	Action string `json:"action"`

	// The object to change
	Object model.Object `json:"object"`

	// Description of the data or protection that would be lost
	Reason string `json:"reason"`

	// Backups that a changed retention would delete now. Only while pending, and in the answer to the grant
	Deletes []Deletion `json:"deletes,omitempty"`

	// The settings that would change, with their values at the time of the request
	Changes []FieldChange `json:"changes,omitempty"`

	// What else the change would do
	Detail string `json:"detail,omitempty"`

	// The first 1000 backups that would go, now or later, or lose their protection. Only while pending
	Backups []AffectedBackup `json:"backups,omitempty"`

	// pending, granted, denied or expired
	Status string `json:"status"`

	// Expiry time of the request
	ExpiresAt time.Time `json:"expires_at"`

	// User who granted or denied the change
	DecidedBy string `json:"decided_by"`

	DecidedAt *time.Time `json:"decided_at"`

	// Why the caller can't grant it; absent if the caller can, and once it is no longer pending
	CannotGrant string `json:"cannot_grant,omitempty"`

	// The same for denying it
	CannotDeny string `json:"cannot_deny,omitempty"`
}

// FieldChange has the old and the new value of a field, as texts for people. An empty text means none.
type FieldChange struct {
	Field string `json:"field"`
	Old   string `json:"old"`
	New   string `json:"new"`
}

// ApprovalHeader is the header of a 202 response that names the pending approval.
const ApprovalHeader = "Bcm-Approval"

// pendingApproval is the response to a change that needs the approval of a second user. It is an
// error for huma, so that every handler can return it.
type pendingApproval struct{ Approval }

// Error returns the reason why the change needs approval.
func (w *pendingApproval) Error() string { return w.Reason + "; another user must grant that" }

// GetStatus returns the HTTP status for huma.
func (w *pendingApproval) GetStatus() int { return http.StatusAccepted }

// askApproval puts a change on hold until a second user approves it. A request that is retried
// with the same id returns the approval that it created.
func (c *Call) askApproval(cmd fsm.Command) error {
	id := pki.NewID()
	if c.HasClientRequestID() {
		sum := sha256.Sum256([]byte(c.User.ID + "\x00" + c.requestID()))
		id = hex.EncodeToString(sum[:16])
	}

	if update, ok := cmd.(*command.UpdateTask); ok {
		update.PrepareForApproval(c.View.Tables)
	}

	ask, err := machine.NewApproval(id, cmd)
	if err != nil {
		return err
	}

	if same := c.samePendingRequest(ask, cmd); same != nil {
		return &pendingApproval{c.ShowApproval(same)}
	}

	result, err := c.ApplyBy(c.Context(), "user:"+c.User.Name, ask)
	if err != nil {
		return err
	}

	row, err := ChangedObject(c.View.Approvals, "approval", result.ID)
	if err != nil {
		return err
	}

	return &pendingApproval{c.ShowApproval(row)}
}

// samePendingRequest returns the approval that the user has asked for already, or nil.
func (c *Call) samePendingRequest(ask *machine.CreateApproval, cmd fsm.Command) *fsm.Approval {
	deletion, isDeletion := cmd.(*command.DeleteBackup) // its body has the id of a new job each time

	for a := range c.View.Approvals.All() {
		deletesSameBackup := isDeletion && a.Object.ID == deletion.ID
		hasSameEffect := bytes.Equal(a.Body, ask.Body) || deletesSameBackup
		same := a.By == "user:"+c.User.Name && a.Kind == ask.Kind && hasSameEffect

		token, _ := c.View.Tokens.Get(a.Token)
		hasValidToken := token != nil && !token.Revoked
		isGrantable := a.Token == "" || hasValidToken
		if same && isGrantable && a.StatusAt(table.At(c.Now())) == fsm.ApprovalPending {
			return a
		}
	}

	return nil
}

// ShowApproval returns an approval request as the user may see it.
func (c *Call) ShowApproval(a *fsm.Approval) Approval {
	return ShowTo(c, a, ShowApproval, RedactApproval)
}

// AddObstacles says why the user can't decide on an approval. It tries both decisions on a copy of the state.
func AddObstacles(c *Call, a *fsm.Approval, shown *Approval) {
	if shown.Status != string(fsm.ApprovalPending) {
		return
	}

	obstacle := func(decision fsm.Command) string {
		if _, err := c.Rehearsal().Apply(decision); err != nil {
			return c.Filter().RedactError(err, "").Error()
		}
		return ""
	}

	shown.CannotGrant = obstacle(&machine.GrantApproval{ID: a.ID})
	shown.CannotDeny = obstacle(&machine.DenyApproval{ID: a.ID})
}

// ShowApproval converts an approval request to its JSON type.
func ShowApproval(api *API, v *fsm.View, a *fsm.Approval) Approval {
	out := Approval{
		Meta:      MetaOf(&a.Meta),
		By:        a.By,
		Action:    a.Kind,
		Object:    model.ObjectOf(a.Object.Noun, a.Object.ID, a.Object.Name),
		Reason:    a.Reason,
		Detail:    a.Detail,
		Status:    string(a.StatusAt(table.At(api.Now()))),
		ExpiresAt: a.ExpiresAt.Time(),
		DecidedBy: a.DecidedBy,
		DecidedAt: model.TimeOrNil(a.DecidedAt),
	}

	for _, change := range a.Changes {
		out.Changes = append(out.Changes, FieldChange(change))
	}

	out.Deletes, out.Backups = api.lossIfGranted(v, a)
	return out
}

// RedactApproval removes the hidden tasks and backups that a change of a shared object would affect, and the text of
// commands.
func RedactApproval(c *Call, _ *fsm.Approval, shown *Approval) {
	for i, change := range shown.Changes {
		if spec.IsCommand(change.Field) && !c.Filter().SeesCommands() {
			shown.Changes[i].Old, shown.Changes[i].New = hiding.HiddenCommand, hiding.HiddenCommand
		}
	}

	shown.Deletes = slices.DeleteFunc(shown.Deletes, func(d Deletion) bool {
		task, _ := c.View.Tasks.Named(d.Task)
		return task == nil || !c.Sees(task)
	})

	shown.Backups = slices.DeleteFunc(shown.Backups, func(b AffectedBackup) bool {
		return !c.Filter().SeesObject(c.View.Backups.Name(), b.ID)
	})
}
