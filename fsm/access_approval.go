package fsm

import (
	"fmt"
	"slices"
	"time"

	"bcm/fsm/table"
)

// Approval is a destructive change that waits until a second user grants it.
type Approval struct {
	Meta
	By        string   `cbor:"by"`   // author of the change: "user:ada"
	Kind      string   `cbor:"kind"` // of the command
	Body      []byte   `cbor:"body"` // the encoded command, as in [Entry]
	Object    Object   `cbor:"object"`
	Reason    string   `cbor:"reason"` // what would be lost
	Status    Decision `cbor:"status"`
	ExpiresAt Time     `cbor:"expires_at"`
	DecidedBy string   `cbor:"decided_by,omitempty"`
	DecidedAt Time     `cbor:"decided_at,omitempty"`
}

// Decision is the state of an approval.
type Decision string

// The decisions. Expired is never stored; [Approval.At] works it out.
const (
	Pending Decision = "pending"
	Granted Decision = "granted"
	Refused Decision = "denied"
	Expired Decision = "expired"
)

// approvalLife is how long an approval can be granted.
const approvalLife = 24 * time.Hour

var approvals = table.Define(table.Schema[Approval]{
	Name: "approvals",
	Meta: func(a *Approval) *Meta { return &a.Meta },
	Indexes: []table.Index[Approval]{
		table.ByNumber(table.CreatedIndex, func(a *Approval) *Time { return &a.CreatedAt }, nil),
		table.ByText("status", func(a *Approval) *string { return (*string)(&a.Status) }, nil),
	},
	Texts: func(a *Approval, emit func(string)) {
		emit(a.By)
		emit(a.Kind)
		emit(a.Object.Name)
		emit(a.Reason)
	},
})

func (*Approval) define() (schema table.AnySchema, commands []kind) {
	return approvals, []kind{
		command[CreateApproval]("approval.create", 1, Self, ""),
		command[GrantApproval]("approval.grant", 1, Self, ""),
		command[DenyApproval]("approval.deny", 1, Self, ""),
	}
}

// At returns the state of the approval at a moment.
func (a *Approval) At(now Time) Decision {
	if a.Status == Pending && now >= a.ExpiresAt {
		return Expired
	}
	return a.Status
}

// destructive is a command that may lose data that the cluster had promised to keep, now or
// later, or that would let one person do that alone.
type destructive interface {
	// destroys returns what the command would lose in the current state, "" when nothing.
	destroys(tx *Tx) string
}

// perform checks the effects of a command and applies it. While approvals are required, it refuses
// a user's destructive command after checking that the command would succeed.
func (tx *Tx) perform(cmd Command) (string, error) {
	if err := tx.checkEffects(cmd); err != nil {
		return "", err
	}

	why := ""
	if d, ok := cmd.(destructive); ok && tx.granted == nil && tx.user() != nil && tx.ApprovalRule().Required {
		why = d.destroys(tx)
	}
	id, err := cmd.apply(tx)
	if err == nil && why != "" {
		return "", Errorf(ApprovalRequired, "%s; another user must grant that", why)
	}
	return id, err
}

// CreateApproval puts a destructive change on hold, in the name of its author. Repeating it
// with the same id has no further effect.
type CreateApproval struct {
	ID   string `cbor:"id"`
	Kind string `cbor:"kind"`
	Body []byte `cbor:"body"`
}

// NewApproval returns the command that puts cmd on hold.
func NewApproval(id string, cmd Command) (*CreateApproval, error) {
	body, err := table.Encode(cmd)
	if err != nil {
		return nil, Errorf(Invalid, "%s: %v", KindOf(cmd), err)
	}
	return &CreateApproval{ID: id, Kind: KindOf(cmd), Body: body}, nil
}

func (c *CreateApproval) apply(tx *Tx) (string, error) {
	if old, ok := tx.Approvals.Get(c.ID); ok && old.By == tx.By && old.Kind == c.Kind {
		tx.about(tx.Approvals.Name(), c.ID, old.Object.Name)
		return c.ID, nil
	}
	if err := checkNewID(tx.Approvals, "approval", c.ID); err != nil {
		return "", err
	}
	cmd, err := Entry{Kind: c.Kind, Body: c.Body}.Command()
	if err != nil {
		return "", invalidField("kind", "%v", err)
	}
	if err := tx.authorize(kindNamed[c.Kind]); err != nil {
		return "", err
	}
	if err := tx.checkEffects(cmd); err != nil {
		return "", err
	}
	why := ""
	if d, ok := cmd.(destructive); ok && tx.ApprovalRule().Required {
		why = d.destroys(tx)
	}
	if why == "" {
		return "", Errorf(Conflict, "%s needs no approval; do it directly", c.Kind)
	}
	if _, err := cmd.apply(tx); err != nil { // checks that the change is possible, and finds its object
		return "", err
	}
	object := tx.object
	tx.rollback()
	put(tx, tx.Approvals, &Approval{Meta: Meta{ID: c.ID}, By: tx.By, Kind: c.Kind, Body: c.Body, Object: object, Reason: why,
		Status: Pending, ExpiresAt: tx.At.Add(approvalLife)})
	tx.detail = why
	tx.dropOldApprovals()
	return c.ID, nil
}

// dropOldApprovals drops old approvals, a few at a time.
func (tx *Tx) dropOldApprovals() {
	var old []string
	for _, a := range tx.Approvals.Walk(table.CreatedIndex, false, nil) {
		if len(old) == 4 || a.CreatedAt.Add(keepDeleted) > tx.At {
			break
		}
		old = append(old, a.ID)
	}
	for _, id := range old {
		drop(tx, tx.Approvals, id)
	}
}

// pendingApproval finds an approval that can still be decided, and checks that the user who
// decides has the rights for the change.
func (tx *Tx) pendingApproval(id string) (*Approval, error) {
	old, ok := tx.Approvals.Get(id)
	if !ok {
		return nil, notFound("approval", id)
	}
	if s := old.At(tx.At); s != Pending {
		return nil, Errorf(Conflict, "approval %s is %s already", id, s)
	}
	a := *old
	a.DecidedBy, a.DecidedAt = tx.By, tx.At
	if tx.By == a.By {
		return &a, nil
	}
	if err := tx.checkAccess(tx.GuardsOf(old)...); err != nil {
		return nil, err
	}
	return &a, tx.authorize(kindNamed[a.Kind])
}

// changesOther reports whether the author changes another user while approvals are
// required. That user can't grant the author's changes from then on.
func (tx *Tx) changesOther(u *User) bool {
	return tx.By != "user:"+u.Name && tx.ApprovalRule().Required
}

// markHandled records that somebody else set a user's password, enabled them or changed
// their groups. They may be able to log in as that user, or have given them rights.
func (tx *Tx) markHandled(old, u *User) {
	if u.Password == old.Password && u.Enabled == old.Enabled && slices.Equal(u.Groups, old.Groups) {
		return
	}

	if tx.changesOther(old) {
		u.HandledAt = tx.At
	}
	u.Controls = tx.addControls(old.Controls, u.Name)
}

// handledSince reports whether somebody else has changed a user like that since a moment,
// has created a token for them or has changed one of their groups.
func (tx *Tx) handledSince(u *User, since Time) bool {
	for t := range tx.Tokens.By("user", u.ID) {
		if t.Lent && t.CreatedAt > since {
			return true
		}
	}
	return u.HandledAt > since || slices.ContainsFunc(u.Groups, func(id string) bool {
		g, ok := tx.Groups.Get(id)
		return ok && !g.Predefined && g.UpdatedAt > since
	})
}

// GrantApproval makes a change that waited for a second user, in the name of its author,
// who must still have the right. When the change is no longer possible, nothing happens and
// the approval stays pending.
type GrantApproval struct {
	ID string `cbor:"id"`
}

func (c *GrantApproval) apply(tx *Tx) (string, error) {
	a, err := tx.pendingApproval(c.ID)
	if err != nil {
		return "", err
	}
	u := tx.user()
	if a.By == tx.By || u == nil || u.CreatedAt > a.CreatedAt {
		return "", Errorf(Denied, "approval %s must be granted by another user, whose account is older than the request", a.ID)
	}
	if tx.handledSince(u, a.CreatedAt) {
		return "", Errorf(Denied, "since approval %s was requested, somebody else has set the password of user %s, created a token for them, "+
			"or changed their rights; another user has to grant it", a.ID, u.Name)
	}
	if err := tx.checkIndependent(a, u); err != nil {
		return "", err
	}
	cmd, err := Entry{Kind: a.Kind, Body: a.Body}.Command()
	if err != nil {
		return "", Errorf(Internal, "approval %s: %v", a.ID, err)
	}
	if err := tx.checkEffects(cmd); err != nil { // for the user who grants it
		return "", err
	}
	granter := tx.By
	tx.By, tx.granted = a.By, &Event{By: a.By, Action: a.Kind}
	if err := tx.authorize(kindNamed[a.Kind]); err != nil {
		return "", err
	}
	if _, err := tx.perform(cmd); err != nil {
		return "", err
	}
	tx.granted.Object, tx.granted.Detail = tx.object, fmt.Sprintf("granted by %s as approval %s; %s", granter, a.ID, tx.detail)
	tx.By, tx.object, tx.detail = granter, Object{}, a.Reason
	a.Status = Granted
	put(tx, tx.Approvals, a)
	tx.object.Name = a.Object.Name
	return a.ID, nil
}

// DenyApproval rejects a change. Its author may withdraw it in the same way.
type DenyApproval struct {
	ID string `cbor:"id"`
}

func (c *DenyApproval) apply(tx *Tx) (string, error) {
	a, err := tx.pendingApproval(c.ID)
	if err != nil {
		return "", err
	}
	a.Status = Refused
	put(tx, tx.Approvals, a)
	tx.object.Name, tx.detail = a.Object.Name, a.Reason
	return a.ID, nil
}
