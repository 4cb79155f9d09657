package hiding

import (
	"cmp"
	"slices"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
	"bcm/fsm/sesamclient"
	"bcm/fsm/sesamsync"
)

// CheckChange returns an error if a command would change or use a hidden object indirectly, or
// would let the user act as somebody with more access. Direct changes of hidden objects are refused
// by the state.
func (f *Filter) CheckChange(cmd fsm.Command) error {
	_, grants := cmd.(*machine.GrantApproval) // a server's denial counts for these too
	if !f.HidesAnything() && !grants {
		return nil
	}

	return f.checkEffect(cmd)
}

func (f *Filter) checkEffect(cmd fsm.Command) error {
	v := f.view
	switch c := cmd.(type) {
	case *command.UpdateNode:
		return f.Check(find(v.Nodes, c.ID))
	case *command.RemoveNode:
		return f.checkNodeRemoval(c.ID)
	case *command.RemoveBucket:
		return f.checkBucketRemoval(c.ID)
	case *command.RevokeCertificate:
		return f.Check(find(v.Certificates, c.ID))
	case *command.RevokeToken:
		return f.Check(find(v.Tokens, c.ID))
	case *command.PutACL:
		return f.checkACLChange(c.Noun, c.Object)
	case *command.RemoveACL:
		return f.checkACLChange(c.Noun, c.Object)
	case *command.SilenceAlert:
		return f.checkAlert(c.Alert)
	case *machine.GrantApproval:
		return f.checkGrant(c.ID)
	case *command.ResolveConflict:
		return f.checkResolution(c)
	case *command.CreateTask:
		return f.checkSchedule("", &c.Schedule)
	case *command.UpdateTask:
		return f.checkSchedule(c.ID, c.Schedule)
	case *command.CreateJob:
		return f.checkJob(c)
	}

	return f.checkGivenAccess(cmd)
}

// checkGivenAccess checks the commands that may let somebody see more than their author.
func (f *Filter) checkGivenAccess(cmd fsm.Command) error {
	switch c := cmd.(type) {
	case *command.CreateToken:
		return f.checkToken(c)
	case *command.CreateUser:
		return cmp.Or(f.checkNewGroups(c.Groups, nil), f.checkAccounts(&fsm.User{}, c.Servers))
	case *command.UpdateUser:
		return f.checkUser(c)
	case *command.UpdateGroup:
		return f.checkGroup(c)
	case *command.PutProvider:
		return f.checkProvider(&fsm.Provider{Name: c.Name, ProviderSettings: c.Settings})
	case *command.UpdateCredential:
		return f.checkCredential(c.ID)
	}

	return checkDeclared(cmd)
}

// checkProvider refuses to change a provider that gives a group with more access. It could then admit anybody.
func (f *Filter) checkProvider(p *fsm.Provider) (err error) {
	for g := range f.view.Groups.All() {
		if len(g.MappedBy(p)) > 0 {
			err = cmp.Or(err, f.checkGiving(g, "change the provider of"))
		}
	}

	return err
}

func (f *Filter) checkCredential(id string) (err error) {
	for p := range f.view.Providers.All() {
		if p.Credential == id {
			err = cmp.Or(err, f.checkProvider(p))
		}
	}

	return err
}

// checkGroup refuses to open a group with more access to others, by a provider or by enabling it.
func (f *Filter) checkGroup(c *command.UpdateGroup) error {
	g, ok := f.view.Groups.Find(c.ID)
	if ok && len(fsm.ValueOf(c.External))+len(fsm.ValueOf(c.Claims)) > 0 && f.view.Providers.Len() > 0 {
		return f.checkGiving(g, "add members to")
	}
	if fsm.ValueOf(c.Enabled) {
		return f.checkEnabling(c.ID)
	}

	return nil
}

// checkNodeRemoval refuses to remove the agent of a hidden client, or a storage with hidden data.
func (f *Filter) checkNodeRemoval(node string) error {
	n, ok := f.view.Nodes.Get(node)
	if !ok {
		return nil
	}

	if f.hidesDataOn(n.ID) {
		return fsm.Errorf(fsm.Denied, "storage %s has data that an access list hides from user %s; "+
			"drain it first, or ask an administrator to remove it", n.Ref(), f.user.Name)
	}

	return f.Check(n)
}

// checkBucketRemoval refuses to give up a bucket with hidden data.
func (f *Filter) checkBucketRemoval(id string) error {
	b, ok := f.view.Buckets.Get(id)
	if ok && f.hidesDataOn(b.Owner) {
		return fsm.Errorf(fsm.Denied, "bucket %s has data that an access list hides from user %s; "+
			"ask an administrator to give it up", b.Name, f.user.Name)
	}

	return nil
}

// hidesDataOn reports whether a storage has any data that the user may not see.
func (f *Filter) hidesDataOn(storage string) bool {
	for r := range f.view.Repositories.By("storage", storage) {
		if r.HasData && !f.Sees(RepositoryGuards(f.view, f.view.WholeRepository(r.ID))) {
			return true
		}
	}

	return false
}

// checkACLChange refuses to change the access list of an object that is hidden by the list of
// another one.
func (f *Filter) checkACLChange(noun, ref string) error {
	s, err := f.view.Select(noun, ref)
	if err != nil {
		return nil //nolint:nilerr // the state refuses the command, and records that
	}

	o := s.Objects()[0]
	if f.Sees(Guards{o}) || f.IsDenied(o.ID) {
		return f.Check(Guards(f.view.GuardsOfObject(o)))
	}

	return nil // likewise
}

// checkAlert refuses to silence an alert that also concerns other clients than those of a limited user.
func (f *Filter) checkAlert(id string) error {
	_, noun, object := fsm.SplitAlertID(id)
	row := Find(f.view, noun, object)
	err := f.Check(row)
	if err != nil || f.scope == nil || f.belongsToScope(row) {
		return err
	}

	return f.view.Access(f.user).NeedAllClients("a silence for an alert about a node or another shared thing")
}

// belongsToScope reports whether a row that a limited user sees is only about their own clients.
func (f *Filter) belongsToScope(row any) bool {
	switch r := row.(type) {
	case *fsm.Client, *fsm.Task, *fsm.Backup, *fsm.RemoteObject:
		return true
	case *fsm.Node:
		return r.Has(fsm.RoleClient)
	case *fsm.Repository:
		return f.Sees(Guards(f.view.GuardsOfAllData(r.ID)))
	case *fsm.Job:
		return r.Backup != "" || r.Repository != "" && f.Sees(Guards(f.view.GuardsOfAllData(r.Repository)))
	}

	return false
}

// checkGrant refuses to grant a change that the user could not make.
func (f *Filter) checkGrant(id string) error {
	a, ok := f.view.Approvals.Get(id)
	if !ok {
		return nil
	}

	held, err := machine.DecodeCommand(fsm.Entry{Kind: a.Kind, Body: a.Body})
	if err != nil {
		return err
	}

	if move, ok := held.(*command.MoveClients); ok { // the approval of a drain names only the server
		plans, _ := sesamclient.PlanMoves(f.view.Tables, move.Request, a.CreatedAt) // the grant reports the error
		return f.CheckMoves(plans)
	}

	return f.CheckChange(held)
}

// CheckMoves returns an error if one of the plans includes a hidden client or task.
func (f *Filter) CheckMoves(plans []*sesamclient.Plan) error {
	for _, p := range plans {
		kept, isKept := f.view.KeptClients.Get(fsm.RemoteObjectID(p.Move.From, fsm.ServerClient, p.Move.Client))
		if isKept && !f.Sees(kept) || !f.Sees(Guards(p.Guards())) {
			return fsm.Errorf(fsm.Denied, "an access list hides a client or a task that would move")
		}
	}

	return nil
}

// checkSchedule refuses to give a task a hidden schedule. A task may keep the one that it has.
func (f *Filter) checkSchedule(task string, schedule *string) error {
	if schedule == nil {
		return nil
	}

	s, ok := f.view.Schedules.Find(*schedule)
	if !ok {
		return nil
	}

	t, ok := f.view.Tasks.Get(task)
	if ok && t.Schedule == s.ID {
		return nil
	}

	return f.Check(s)
}

func (f *Filter) checkJob(c *command.CreateJob) error {
	r, ok := f.view.Repositories.Find(c.Repository)
	if !ok || c.Snapshot == "" || !f.Sees(Guards(f.view.GuardsOfAllData(r.ID))) {
		return nil // the state checks the lists of the repository and its clients
	}

	return f.CheckSnapshot(r.ID, c.Snapshot)
}

func (f *Filter) checkToken(c *command.CreateToken) error {
	if u, ok := f.view.Users.Get(c.User); ok {
		return f.checkActingAs(u, "create a token for")
	}
	if c.Enrolment != nil && c.Enrolment.Task != nil {
		return f.checkSchedule("", &c.Enrolment.Task.Schedule)
	}

	return nil
}

func (f *Filter) checkUser(c *command.UpdateUser) error {
	u, ok := f.view.Users.Get(c.ID)
	if !ok {
		return nil
	}

	if c.Groups != nil {
		if err := f.checkNewGroups(*c.Groups, u.Groups); err != nil {
			return err
		}
	}

	if err := f.checkAccounts(u, c.Servers); err != nil {
		return err
	}
	if c.Password != nil || c.Pairing != nil {
		return f.checkActingAs(u, "set the password of")
	}

	return nil
}

// checkAccounts is [Filter.checkNewGroups] for the groups of a user's accounts on servers.
func (f *Filter) checkAccounts(u *fsm.User, changes fsm.Opt[[]command.AccountChange]) (err error) {
	for _, change := range fsm.ValueOf(changes) {
		n, _ := f.view.Nodes.Find(change.Server)
		server, refs := fsm.ValueOf(n).ID, slices.Clone(fsm.ValueOf(change.Groups))
		if change.Follow {
			refs = append(refs, u.Groups...)
		}

		for i, ref := range refs {
			if g, ok := sesamsync.GroupOn(f.view.Tables, server, ref); ok {
				refs[i] = g.ID
			}
		}

		err = cmp.Or(err, f.checkNewGroups(refs, u.GroupsOn(server)))
	}

	return err
}

// checkActingAs refuses to get the credentials of a user who is on more access lists, or will be when
// a group is enabled again.
func (f *Filter) checkActingAs(u *fsm.User, action string) error {
	exempt, groups := f.view.AccessIfEnabled(u).Rank >= fsm.ACLExemptRank, slices.Clone(u.Groups)
	for _, a := range u.Accounts { // servers have the lists too
		groups = append(groups, a.Groups...)
	}

	for _, list := range f.hidden().lists {
		if exempt || list.Includes(u.ID, groups) {
			return fsm.Errorf(fsm.Denied, "user %s may not %s user %s, who has access to objects that an access "+
				"list hides from %[1]s; ask an administrator", f.user.Name, action, u.Name)
		}
	}

	return nil
}

// checkNewGroups refuses to add anybody to a group that is on more access lists than the user.
func (f *Filter) checkNewGroups(refs, oldIDs []string) error {
	for _, ref := range refs {
		g, ok := f.view.Groups.Find(ref)
		if !ok || slices.Contains(oldIDs, g.ID) {
			continue
		}
		if err := f.checkGiving(g, "add members to"); err != nil {
			return err
		}
	}

	return nil
}

// checkEnabling refuses to enable a group that is on more access lists than the user.
func (f *Filter) checkEnabling(group string) error {
	g, ok := f.view.Groups.Find(group)
	if !ok || !g.Disabled {
		return nil
	}

	return f.checkGiving(g, "enable")
}

// checkResolution refuses to decide about a hidden object, or to enable a group by following a server.
func (f *Filter) checkResolution(c *command.ResolveConflict) error {
	if c.Kind == fsm.ServerGroup && c.Winner != fsm.OriginCluster {
		return f.checkEnabling(c.Name)
	}

	return f.Check(&fsm.RemoteObject{Kind: c.Kind, Observed: fsm.Observed{Name: c.Name}})
}

func (f *Filter) checkGiving(g *fsm.Group, action string) error {
	listed := func(list *fsm.ACL) bool { return slices.Contains(list.GroupIDs, g.ID) }
	if slices.ContainsFunc(f.hidden().lists, listed) {
		return fsm.Errorf(fsm.Denied, "user %s may not %s group %s, which has access to objects that "+
			"an access list hides from %[1]s; ask an administrator", f.user.Name, action, g.Name)
	}

	return nil
}
