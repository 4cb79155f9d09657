package machine

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/loss"
	"bcm/fsm/table"
)

var approvalCommands = []fsm.CommandKind{
	fsm.DefineCommand[CreateApproval]("approval.create", 1, fsm.SelfRight, ""),
	fsm.DefineCommand[GrantApproval]("approval.grant", 1, fsm.SelfRight, ""),
	fsm.DefineCommand[DenyApproval]("approval.deny", 1, fsm.SelfRight, ""),
}

// decision is a command about an approval. It needs none itself.
type decision interface{ decides() }

func (*CreateApproval) decides() {}
func (*GrantApproval) decides()  {}
func (*DenyApproval) decides()   {}

// CreateApproval puts a destructive change on hold, in the name of its author. Repeating it
// with the same id has no further effect.
type CreateApproval struct {
	ID   string `cbor:"id"`
	Kind string `cbor:"kind"`
	Body []byte `cbor:"body"`
}

// NewApproval returns the command that puts cmd on hold.
func NewApproval(id string, cmd fsm.Command) (*CreateApproval, error) {
	body, err := table.Encode(cmd)
	if err != nil {
		return nil, fsm.Errorf(fsm.Invalid, "%s: %v", KindOf(cmd), err)
	}

	return &CreateApproval{
		ID:   id,
		Kind: KindOf(cmd),
		Body: body,
	}, nil
}

// Apply refuses a change that is impossible, or that needs no approval.
func (c *CreateApproval) Apply(tx *fsm.Tx) (string, error) {
	old, ok := tx.Approvals.Get(c.ID)
	if ok && old.By == tx.By && old.Kind == c.Kind {
		tx.SetObject(tx.Approvals.Name(), c.ID, old.Object.Name)
		return c.ID, nil
	}

	if err := fsm.CheckNewID(tx.Approvals, "approval", c.ID); err != nil {
		return "", err
	}

	cmd, err := DecodeCommand(fsm.Entry{Kind: c.Kind, Body: c.Body})
	if err != nil {
		return "", fsm.InvalidField("kind", "%v", err)
	}
	if err := authorize(tx, kindsByName[c.Kind]); err != nil {
		return "", err
	}

	a, err := describeRequest(tx, cmd)
	if err != nil {
		return "", err
	}

	a.ID = c.ID
	a.Kind = c.Kind
	a.Body = c.Body
	a.By, a.Token = tx.By, tx.Token
	a.Status, a.ExpiresAt = fsm.ApprovalPending, tx.At.Add(fsm.ApprovalTTL)
	fsm.Put(tx, tx.Approvals, a)

	tx.Detail = a.Reason
	dropOldApprovals(tx)
	return c.ID, nil
}

// describeRequest tries a change and undoes it. It returns an approval that says what the change would do.
func describeRequest(tx *fsm.Tx, cmd fsm.Command) (*fsm.Approval, error) {
	isRequired := tx.ApprovalRule().Required
	errNeedless := fsm.Errorf(fsm.Conflict, "%s needs no approval; do it directly", KindOf(cmd))

	isLegacy := tx.ReplaysBefore(16)
	_, isDecision := cmd.(decision)
	if isDecision || isLegacy && (!isRequired || command.LegacyLoss(tx, cmd) == "") {
		return nil, cmp.Or[error](checkEffects(tx, cmd), errNeedless)
	}

	done, err := carryOut(tx, cmd, isRequired)
	switch {
	case err != nil:
		return nil, err
	case done.reason == "":
		return nil, errNeedless
	}

	a := &fsm.Approval{Object: tx.Object, Reason: done.reason}
	tx.Rollback()
	if isLegacy {
		a.Mentions = command.ReasonMentions(tx.Tables, cmd)
		return a, nil
	}

	a.Mentions = done.loss.Mentions
	a.Changes = done.changes
	a.Tasks = done.loss.Tasks
	if done.detail != a.Reason {
		a.Detail = fsm.Truncate(done.detail, fsm.MaxEventDetail)
	}

	return a, nil
}

// dropOldApprovals drops old approvals, a few at a time.
func dropOldApprovals(tx *fsm.Tx) {
	var old []string
	for _, a := range tx.Approvals.Walk(table.CreatedIndex, false, nil) {
		if len(old) == 4 || a.CreatedAt.Add(fsm.KeepDeleted) > tx.SureTime() {
			break
		}
		old = append(old, a.ID)
	}

	for _, id := range old {
		fsm.Drop(tx, tx.Approvals, id)
	}
}

// pendingApproval finds an approval that can still be decided, and checks that the user who
// decides has the rights for the change.
func pendingApproval(tx *fsm.Tx, id string) (*fsm.Approval, error) {
	old, ok := tx.Approvals.Get(id)
	if !ok {
		return nil, fsm.MissingObject("approval", id)
	}
	if s := old.StatusAt(tx.At); s != fsm.ApprovalPending {
		return nil, fsm.Errorf(fsm.Conflict, "approval %s is %s already", id, s)
	}

	a := *old
	a.DecidedBy, a.DecidedAt = tx.By, tx.At
	if tx.By == a.By {
		return &a, nil
	}

	tx.Purpose = kindsByName[a.Kind].Right
	if err := tx.CheckAccess(tx.GuardsOf(old)...); err != nil {
		return nil, err
	}

	return &a, authorize(tx, kindsByName[a.Kind])
}

// changedByOtherSince reports whether, since a moment, somebody else has changed a user's password
// or groups, enabled the user, created a token for them, or changed one of their groups.
func changedByOtherSince(tx *fsm.Tx, u *fsm.User, since table.Time) bool {
	for t := range tx.Tokens.By("user", u.ID) {
		if t.CreatedByOther && t.CreatedAt > since {
			return true
		}
	}

	return u.ChangedByOtherAt > since || slices.ContainsFunc(u.Groups, func(id string) bool {
		g, ok := tx.Groups.Get(id)
		if ok && g.Predefined { // only enabling it gives its members more
			return slices.ContainsFunc(g.Controls, func(c fsm.Control) bool { return c.At > since })
		}
		return ok && g.UpdatedAt > since
	})
}

// GrantApproval makes a change that waited for a second user, in the name of its author,
// who must still have the right. When the change is no longer possible, nothing happens and
// the approval stays pending.
type GrantApproval struct {
	ID string `cbor:"id"`
}

// Apply refuses a user who may be the same person as the author of the change.
func (c *GrantApproval) Apply(tx *fsm.Tx) (string, error) {
	a, err := pendingApproval(tx, c.ID)
	if err != nil {
		return "", err
	}

	u := tx.AuthorUser()
	if a.By == tx.By || u == nil || u.CreatedAt > a.CreatedAt {
		return "", fsm.Errorf(fsm.Denied,
			"approval %s must be granted by another user, whose account is older than the request",
			a.ID)
	}

	if changedByOtherSince(tx, u, a.CreatedAt) {
		return "", fsm.Errorf(fsm.Denied,
			"since approval %s was requested, somebody else has set the password of user %s, "+
				"created a token for them, "+
				"or changed their rights; another user has to grant it", a.ID, u.Name)
	}

	if err := checkIndependent(tx, a, u); err != nil {
		return "", err
	}

	granter, granterToken := tx.By, tx.Token
	tx.GrantedAuditRow = &fsm.Event{By: a.By, Action: a.Kind}
	if err := checkGranter(tx, a); err != nil {
		return "", err
	}

	tx.By, tx.Token = a.By, a.Token
	if _, err := carryOutRequest(tx, a, false); err != nil {
		return "", err
	}

	tx.GrantedAuditRow.Object = tx.Object
	tx.GrantedAuditRow.Detail = fmt.Sprintf("granted by %s as approval %s; %s", granter, a.ID, tx.Detail)
	tx.By, tx.Token = granter, granterToken
	tx.Object = fsm.ObjectRef{}
	tx.Detail = a.Reason
	a.Status = fsm.ApprovalGranted
	fsm.Put(tx, tx.Approvals, a)
	tx.Object.Name = a.Object.Name

	return a.ID, nil
}

// checkGranter returns an error unless the user who grants a change could make it, and sees all that it takes away.
func checkGranter(tx *fsm.Tx, a *fsm.Approval) error {
	if tx.ReplaysBefore(16) {
		cmd, err := DecodeCommand(fsm.Entry{Kind: a.Kind, Body: a.Body})
		if err != nil {
			return err
		}
		return checkEffects(tx, cmd)
	}

	done, err := carryOutRequest(tx, a, true)
	tx.Rollback()
	if err != nil {
		return err
	}

	if done.reason != "" && !done.isAsRequested(a) {
		return fsm.Errorf(fsm.Conflict, "something has changed since approval %s was requested, so it would now take "+
			"away something else; deny it, and let its author request it again", a.ID)
	}

	return tx.CheckAccess(done.loss.Guards(tx.Tables)...)
}

// isAsRequested reports whether an approval shows the values and the tasks of an effect. Those from before version 16
// and those of removals have no values.
func (e effect) isAsRequested(a *fsm.Approval) bool {
	isNewChange := func(c fsm.FieldChange) bool { return !slices.Contains(a.Changes, c) }
	isNewTask := func(id string) bool { return !slices.Contains(a.Tasks, id) }

	return len(a.Changes) == 0 ||
		!slices.ContainsFunc(e.changes, isNewChange) && !slices.ContainsFunc(e.loss.Tasks, isNewTask)
}

// carryOutRequest makes the change of an approval in the name of the present author.
func carryOutRequest(tx *fsm.Tx, a *fsm.Approval, isJudged bool) (effect, error) {
	cmd, err := DecodeCommand(fsm.Entry{Kind: a.Kind, Body: a.Body})
	if err != nil {
		return effect{}, err
	}
	if err := authorize(tx, kindsByName[a.Kind]); err != nil {
		return effect{}, err
	}

	return carryOut(tx, cmd, isJudged)
}

// Foresee returns the state that the grant of an approval would leave now, and what it would take away.
func Foresee(v *fsm.View, a *fsm.Approval, now table.Time) (*fsm.Tables, loss.Loss, error) {
	tx := v.Fork().Begin(v.Index+1, 0, max(now, v.At), a.By)
	tx.Token, tx.GrantedAuditRow = a.Token, &fsm.Event{}
	tx.Watch()

	if _, err := carryOutRequest(tx, a, false); err != nil {
		return nil, loss.Loss{}, err
	}

	return tx.Tables, loss.Of(tx), nil
}

// DenyApproval rejects a change. Its author may withdraw it in the same way.
type DenyApproval struct {
	ID string `cbor:"id"`
}

// Apply implements [fsm.Command].
func (c *DenyApproval) Apply(tx *fsm.Tx) (string, error) {
	a, err := pendingApproval(tx, c.ID)
	if err != nil {
		return "", err
	}

	a.Status = fsm.ApprovalRefused
	fsm.Put(tx, tx.Approvals, a)
	tx.Object.Name, tx.Detail = a.Object.Name, a.Reason

	return a.ID, nil
}

// checkIndependent returns an error when one user could have both requested and granted an
// approval.
func checkIndependent(tx *fsm.Tx, a *fsm.Approval, granter *fsm.User) error {
	from := granter.CreatedAt.Add(command.ControlTTL)
	if granter.Provider != "" && from > a.CreatedAt {
		return fsm.Errorf(fsm.Denied, "user %s is new, and comes from a provider where one person may have made "+
			"both accounts; they can grant requests that are made after %s", granter.Name, from)
	}

	_, name := fsm.SplitAuthor(a.By)
	author, ok := tx.Users.Named(name)
	if !ok {
		return nil // the change is refused, because its author is gone
	}

	authorControllers := command.Controllers(tx.Tables, author, a.CreatedAt, a.CreatedAt)
	granterControllers := command.Controllers(tx.Tables, granter, a.CreatedAt, tx.At)

	for _, user := range slices.Sorted(maps.Keys(authorControllers)) {
		if _, ok := granterControllers[user]; !ok {
			continue
		}

		reasons := slices.DeleteFunc([]string{authorControllers[user], granterControllers[user]}, func(s string) bool {
			return s == ""
		})

		return fsm.Errorf(fsm.Denied, "one person could use the accounts of both %s and %s: %s; "+
			"another user has to grant approval %s", author.Name, granter.Name, strings.Join(reasons, ", and "), a.ID)
	}

	return nil
}

// recordGranted writes the audit row of a change that the entry made in the name of another
// user.
func recordGranted(tx *fsm.Tx) {
	tx.GrantedAuditRow.Meta = table.Meta{
		ID:        fmt.Sprintf("%016x-%05x-granted", tx.Index, tx.EntryInRecord),
		CreatedAt: tx.At,
		UpdatedAt: tx.At,
		Index:     tx.Index,
	}

	tx.AppendEvent(tx.GrantedAuditRow)
}
