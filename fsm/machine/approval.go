package machine

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/audit"
	"bcm/fsm/catalog"
	"bcm/fsm/command/accesscmd"
	"bcm/fsm/command/catalogcmd"
	"bcm/fsm/command/certcmd"
	"bcm/fsm/command/clustercmd"
	"bcm/fsm/command/gridcmd"
	"bcm/fsm/command/jobcmd"
	"bcm/fsm/command/tokencmd"
	"bcm/fsm/errcode"
	"bcm/fsm/grid"
	"bcm/fsm/options"
	"bcm/fsm/table"
)

var approvalCommands = []fsm.CommandKind{
	fsm.DefineCommand[CreateApproval]("approval.create", 1, access.Self, ""),
	fsm.DefineCommand[GrantApproval]("approval.grant", 1, access.Self, ""),
	fsm.DefineCommand[DenyApproval]("approval.deny", 1, access.Self, ""),
}

// perform checks the effects of a command and applies it. While approvals are required, it refuses
// a user's destructive command after checking that the command would succeed.
func perform(tx *fsm.Tx, cmd fsm.Command) (string, error) {
	if err := checkEffects(tx, cmd); err != nil {
		return "", err
	}

	why := ""
	d, ok := cmd.(fsm.Destructive)
	if ok && tx.Granted == nil && tx.AuthorUser() != nil && tx.ApprovalRule().Required {
		why = d.DestructiveReason(tx)
	}

	id, err := cmd.Apply(tx)
	if err == nil && why != "" {
		return "", fsm.Errorf(fsm.ApprovalRequired, "%s; another user must grant that", why)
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
		return "", errcode.InvalidField("kind", "%v", err)
	}
	if err := authorize(tx, kindNamed[c.Kind]); err != nil {
		return "", err
	}
	if err := checkEffects(tx, cmd); err != nil {
		return "", err
	}

	why := ""
	d, ok := cmd.(fsm.Destructive)
	if ok && tx.ApprovalRule().Required {
		why = d.DestructiveReason(tx)
	}
	if why == "" {
		return "", fsm.Errorf(fsm.Conflict, "%s needs no approval; do it directly", c.Kind)
	}
	if _, err := cmd.Apply(tx); err != nil { // checks that the change is possible, and finds its object
		return "", err
	}

	object := tx.Object
	tx.Rollback()
	fsm.Put(tx, tx.Approvals, &access.Approval{
		Meta:      fsm.Meta{ID: c.ID},
		By:        tx.By,
		Kind:      c.Kind,
		Body:      c.Body,
		Object:    object,
		Reason:    why,
		Status:    access.Pending,
		ExpiresAt: tx.At.Add(access.ApprovalLife),
	})

	tx.Detail = why
	dropOldApprovals(tx)
	return c.ID, nil
}

// dropOldApprovals drops old approvals, a few at a time.
func dropOldApprovals(tx *fsm.Tx) {
	var old []string
	for _, a := range tx.Approvals.Walk(table.CreatedIndex, false, nil) {
		if len(old) == 4 || a.CreatedAt.Add(catalog.KeepDeleted) > tx.At {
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
func pendingApproval(tx *fsm.Tx, id string) (*access.Approval, error) {
	old, ok := tx.Approvals.Get(id)
	if !ok {
		return nil, errcode.Missing("approval", id)
	}
	if s := old.At(tx.At); s != access.Pending {
		return nil, fsm.Errorf(fsm.Conflict, "approval %s is %s already", id, s)
	}

	a := *old
	a.DecidedBy, a.DecidedAt = tx.By, tx.At
	if tx.By == a.By {
		return &a, nil
	}
	if err := tx.CheckAccess(tx.GuardsOf(old)...); err != nil {
		return nil, err
	}

	return &a, authorize(tx, kindNamed[a.Kind])
}

// handledSince reports whether somebody else has changed a user like that since a moment,
// has created a token for them or has changed one of their groups.
func handledSince(tx *fsm.Tx, u *access.User, since fsm.Time) bool {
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

	if handledSince(tx, u, a.CreatedAt) {
		return "", fsm.Errorf(fsm.Denied,
			"since approval %s was requested, somebody else has set the password of user %s, "+
				"created a token for them, "+
				"or changed their rights; another user has to grant it", a.ID, u.Name)
	}

	if err := checkIndependent(tx, a, u); err != nil {
		return "", err
	}

	cmd, err := DecodeCommand(fsm.Entry{Kind: a.Kind, Body: a.Body})
	if err != nil {
		return "", fsm.Errorf(fsm.Internal, "approval %s: %v", a.ID, err)
	}
	if err := checkEffects(tx, cmd); err != nil { // for the user who grants it
		return "", err
	}

	granter := tx.By
	tx.By = a.By
	tx.Granted = &audit.Event{By: a.By, Action: a.Kind}
	if err := authorize(tx, kindNamed[a.Kind]); err != nil {
		return "", err
	}
	if _, err := perform(tx, cmd); err != nil {
		return "", err
	}

	tx.Granted.Object = tx.Object
	tx.Granted.Detail = fmt.Sprintf("granted by %s as approval %s; %s", granter, a.ID, tx.Detail)
	tx.By = granter
	tx.Object = audit.Object{}
	tx.Detail = a.Reason
	a.Status = access.Granted
	fsm.Put(tx, tx.Approvals, a)
	tx.Object.Name = a.Object.Name

	return a.ID, nil
}

// DenyApproval rejects a change. Its author may withdraw it in the same way.
type DenyApproval struct {
	ID string `cbor:"id"`
}

func (c *DenyApproval) Apply(tx *fsm.Tx) (string, error) {
	a, err := pendingApproval(tx, c.ID)
	if err != nil {
		return "", err
	}

	a.Status = access.Refused
	fsm.Put(tx, tx.Approvals, a)
	tx.Object.Name, tx.Detail = a.Object.Name, a.Reason

	return a.ID, nil
}

// checkIndependent returns an error when one user could have both requested and granted an
// approval.
func checkIndependent(tx *fsm.Tx, a *access.Approval, granter *access.User) error {
	_, name := fsm.SplitAuthor(a.By)
	author, ok := tx.Users.Named(name)
	if !ok {
		return nil // the change is refused, because its author is gone
	}

	ofAuthor := accesscmd.Controllers(tx.Tables, author, a.CreatedAt, a.CreatedAt)
	ofGranter := accesscmd.Controllers(tx.Tables, granter, a.CreatedAt, tx.At)

	for _, both := range slices.Sorted(maps.Keys(ofAuthor)) {
		if _, ok := ofGranter[both]; !ok {
			continue
		}

		reasons := slices.DeleteFunc([]string{ofAuthor[both], ofGranter[both]}, func(s string) bool { return s == "" })

		return fsm.Errorf(fsm.Denied, "one person could use the accounts of both %s and %s: %s; "+
			"another user has to grant approval %s", author.Name, granter.Name, strings.Join(reasons, ", and "), a.ID)
	}

	return nil
}

// requirement is a right that a command needs in addition to the right of its kind.
type requirement struct {
	right access.Right
	to    string // completes "needs the right … to"
}

// checkEffects returns an error when the author is a user who may not cause what a command does in
// the current state, or when the command would leave the cluster unable to undo it.
func checkEffects(tx *fsm.Tx, cmd fsm.Command) error {
	by := tx.AuthorUser()
	if by == nil || tx.Version() < access.EffectsSince {
		return nil
	}

	rights := tx.Access(by)
	for _, r := range requirements(tx.Tables, cmd) {
		if !rights.May(r.right) {
			return fsm.Errorf(fsm.Denied, "user %s needs the right %s to %s; none of the groups %s gives it",
				by.Name, r.right, r.to, access.OrNone(rights.Groups))
		}
	}

	switch c := cmd.(type) {
	case *accesscmd.RemoveGroup:
		g, ok := tx.Groups.Get(c.ID)
		if ok && !g.Predefined {
			return accesscmd.CheckGroupRank(tx, g)
		}
	case *jobcmd.CreateJob:
		return checkTrimSource(tx.Tables, c)
	}

	return clustercmd.CheckMajority(tx.Tables, cmd, voters(tx.Tables))
}

// requirements returns the further rights that a command needs. Objects that don't exist need
// none, because the command itself refuses them.
func requirements(t *fsm.Tables, cmd fsm.Command) []requirement {
	switch c := cmd.(type) {
	case *catalogcmd.CreateBackup:
		if c.Task == "" && c.Source != nil {
			return []requirement{{access.DataWrite, "back up paths or a command without a task"}}
		}
	case *jobcmd.CreateJob:
		return restoreRequirements(t, c)
	case *jobcmd.CancelJob:
		j, ok := t.Jobs.Get(c.ID)
		if ok && j.Kind == catalog.CertifyJob {
			return managerRequirements(t, j.Server, "change the certificate of")
		}
	case *gridcmd.UpdateNode:
		return managerRequirements(t, c.ID, "change")
	case *gridcmd.RemoveNode:
		return append(managerRequirements(t, c.ID, "remove"), lossRequirements(t, c)...)
	case *certcmd.InstallKeyPair:
		return managerRequirements(t, c.Certificate.Node, "change the certificate of")
	case *certcmd.RevokeCertificate:
		if cert, ok := t.Certificates.Get(c.ID); ok {
			return managerRequirements(t, cert.Node, "revoke a certificate of")
		}
	case *tokencmd.RevokeToken:
		token, ok := t.Tokens.Get(c.ID)
		if ok && slices.Contains(token.Roles, grid.RoleManager) {
			return []requirement{{access.ClusterWrite, "revoke a token that admits managers"}}
		}
	}

	return nil
}

// managerRequirements returns what a change of a node needs if the node is a manager.
func managerRequirements(t *fsm.Tables, node, verb string) []requirement {
	n, ok := t.Nodes.Get(node)
	if !ok || !n.Has(grid.RoleManager) {
		return nil
	}

	return []requirement{{access.ClusterWrite, verb + " manager " + n.Name}}
}

// lossRequirements returns what the removal of a node needs if backups are lost with it.
func lossRequirements(t *fsm.Tables, c *gridcmd.RemoveNode) []requirement {
	n, ok := t.Nodes.Get(c.ID)
	if !ok || !c.Force || len(t.OnlyCopies(n)) == 0 {
		return nil
	}

	return []requirement{
		{right: access.BackupsDelete, to: "remove storage " + n.Name + ", which has the only complete copy of backups"},
	}
}

// restoreRequirements returns what a restore needs if it could take over or damage its node. Agents
// write as root, and the user may have chosen the content of the files.
func restoreRequirements(t *fsm.Tables, c *jobcmd.CreateJob) []requirement {
	r := &c.Restore

	switch {
	case c.Kind != catalog.RestoreJob:
		return nil
	case r.Origin && restoresElsewhere(t, c):
		return []requirement{
			{right: access.DataWrite, to: "restore to the original paths on a node that does not read the client"},
		}
	case r.Origin:
		return nil
	case r.Exact:
		return []requirement{
			{right: access.DataWrite, to: "make an exact restore into a target, which deletes the other files there"},
		}
	}

	if folder := options.SystemFolder(r.Target); folder != "" {
		return []requirement{{access.DataWrite, "restore into a target that overlaps the system folder " + folder}}
	}

	return nil
}

// restoresElsewhere reports whether a restore names a node that does not read the backup's client.
func restoresElsewhere(t *fsm.Tables, c *jobcmd.CreateJob) bool {
	b, isBackup := t.Backups.Get(c.Backup)
	n, isNode := t.Nodes.Find(c.Node)
	if !isBackup || !isNode || n.ID == b.Node {
		return false
	}

	client, ok := t.Clients.Get(b.Client)
	if ok && client.Node != "" {
		return n.ID != client.Node
	}

	task, ok := t.Tasks.Get(b.Task)
	if ok && len(task.Nodes) > 0 {
		return !slices.Contains(task.Nodes, n.ID)
	}

	a, ok := t.Assignments.Get(b.Client)

	return !ok || !slices.Contains(a.Managers, n.ID)
}

// checkTrimSource returns an error when a job would trim a copy to match an incomplete one. That
// would delete stored backups without the right and the approval to do so.
func checkTrimSource(t *fsm.Tables, c *jobcmd.CreateJob) error {
	if c.Kind != catalog.CopyJob || c.Trim == catalog.TrimNone || c.Repair {
		return nil
	}

	r, isRepository := t.Repositories.Find(c.Repository)
	from, isNode := t.Nodes.Find(c.Storage)
	if !isRepository || !isNode || !slices.Contains(r.Storages, from.ID) || t.Complete(r, from.ID) {
		return nil
	}

	return fsm.Errorf(fsm.Conflict, "the copy on %s is incomplete, so a trim would delete data that backups need; "+
		"copy from the first storage instead", from.Name)
}

// agentReports are the commands that the own agent of a client may use. They are about the node
// itself and the runs that it has.
var agentReports = []string{"node.report", "node.claim", "node.leave", "certificate.issue",
	"backup.start", "backup.finish", "backup.interrupt", "backup.cleanup", "job.start", "job.finish", "job.interrupt"}

// voters returns the voters as far as the state knows them.
func voters(t *fsm.Tables) fsm.Voters {
	all := make(fsm.Voters)
	for n := range t.Nodes.By("role", grid.RoleManager) {
		if n.Status != grid.Joining {
			all[n.ID] = n.Up()
		}
	}

	return all
}

// authorize returns an error when the author may not use a command now. The API has checked
// the same before, but only this answer counts, because rights may have changed since.
func authorize(tx *fsm.Tx, k fsm.CommandKind) error {
	class, name := fsm.SplitAuthor(tx.By)
	if class != "user" {
		if slices.Contains(strings.Fields(k.Authors), class) {
			return knownNode(tx, class, name, k)
		}
		return fsm.Errorf(fsm.Denied, "%s may not use %s", tx.By, k.Name)
	}

	u := tx.AuthorUser()
	if u == nil || !u.Enabled {
		return fsm.Errorf(fsm.Denied, "user %q does not exist or is disabled", name)
	}
	if k.Right == "" {
		return fsm.Errorf(fsm.Denied, "%s is not for users", k.Name)
	}

	return tx.Access(u).Need(k.Right, "")
}

func knownNode(tx *fsm.Tx, class, id string, k fsm.CommandKind) error {
	if class != "node" {
		return nil
	}

	n, ok := tx.Nodes.Get(id)
	if !ok {
		return fsm.Errorf(fsm.Denied, "node %s does not belong to the grid", id)
	}
	if n.Has(grid.RoleClient) && !slices.Contains(agentReports, k.Name) {
		return fsm.Errorf(fsm.Denied, "node %s is the own agent of a client and may not use %s", n.Name, k.Name)
	}

	return nil
}
