package hiding

import (
	"slices"
	"strings"

	"bcm/fsm"
	"bcm/fsm/table"
)

// Filter applies the access lists and limits of one state to one user. It is not safe for concurrent use.
type Filter struct {
	view         *fsm.View
	user         *fsm.User
	scope        fsm.Scope // nil unless the user is limited to some clients
	exemptInGrid bool      // neither an access list of the cluster nor a limit applies to the user
	denials      fsm.Denials
	seesCommands bool

	// Built when they are first needed:
	index       *hiddenIndex
	deniedNames map[string]*hiddenIndex // by server
}

// For returns the filter for a user.
func For(v *fsm.View, u *fsm.User) *Filter {
	access := v.Access(u)
	scope := access.Scope()

	return &Filter{
		view:         v,
		user:         u,
		scope:        scope,
		denials:      v.DenialsOf(u),
		seesCommands: access.MayForAll(fsm.DataWrite),
		exemptInGrid: scope == nil && (v.ACLs.Len() == 0 || access.Rank >= fsm.ACLExemptRank),
	}
}

// IsFor reports whether the filter is the one for this state and user.
func (f *Filter) IsFor(v *fsm.View, u *fsm.User) bool {
	return f != nil && f.view == v && f.user == u
}

// IsExempt reports whether no access list, denial or limit applies to the user.
func (f *Filter) IsExempt() bool { return f.exemptInGrid && !f.HasDenials() }

// HidesAnything reports whether the user has a limit, or an access list of the cluster doesn't include them.
func (f *Filter) HidesAnything() bool {
	return !f.exemptInGrid && (f.scope != nil || len(f.hidden().lists) > 0)
}

// Guards lists the objects whose access lists protect some data. A user must be on all of these
// lists to see the data.
type Guards []fsm.ObjectRef

// Sees reports whether the user may see a row of any table, or the data behind [Guards].
func (f *Filter) Sees(row any) bool {
	kept, isKept := row.(*fsm.KeptClient)
	if isKept && f.wasDenied(kept) {
		return false
	}
	if f.IsExempt() {
		return true
	}

	visible, _ := f.judge(row)
	return visible
}

// Check returns an error if the user may not see a row. The error may name a hidden object; see
// [Filter.Redact].
func (f *Filter) Check(row any) error {
	if f.Sees(row) {
		return nil
	}

	b, isBackup := row.(*fsm.Backup)
	if isBackup && len(b.Escapes()) > 0 && f.SeesObject(f.view.Clients.Name(), b.Client) {
		return fsm.Errorf(fsm.Denied, "a symlink has led backup %s out of its client's folders; "+
			"choose another backup, or ask an administrator", b.ID)
	}

	if err := f.view.CheckAccessOf(f.user, f.guardsOf(row)...); err != nil {
		return err
	}
	if f.scope != nil {
		return fsm.OutOfScope(f.user)
	}

	return fsm.Errorf(fsm.Denied, "user %s is not on the access list of an object that this one belongs to",
		f.user.Name)
}

func (f *Filter) guardsOf(row any) Guards {
	if guards, ok := row.(Guards); ok {
		return guards
	}
	return f.view.GuardsOf(row)
}

// isGuarded reports whether the guards of a row keep the user out.
func (f *Filter) isGuarded(row any) bool {
	task, isTask := row.(*fsm.Task)
	if isTask && f.exemptInGrid { // servers have too many tasks for needless guards
		return f.IsDenied(task.ID)
	}

	guards := f.guardsOf(row)
	if f.HasDenials() && f.view.DenyingServer(f.denials, guards...) != "" {
		return true
	}

	return len(guards) > 0 && !f.exemptInGrid &&
		(!f.view.InScope(f.scope, guards...) || f.view.BlockingACL(f.user, guards...) != nil)
}

// SeesObject reports whether the user may see an object that a row refers to. If the object is
// gone, its access list is unknown, and so all lists apply.
func (f *Filter) SeesObject(noun, id string) bool {
	if !f.HidesAnything() && !f.HasDenials() {
		return true
	}

	v := f.view
	switch noun {
	case v.Nodes.Name():
		return f.seesNode(id)
	case v.KnownAlerts.Name():
		return f.SeesAlert(id)
	}

	if row := Find(v, noun, id); row != nil {
		return f.Sees(row)
	}

	return !f.IsDenied(id) && (!f.HidesAnything() || v.TableNamed(noun) == nil || slices.Contains(openTables, noun))
}

// SeesAlert reports whether the user may see the object of the alert with an id; see
// [fsm.AlertID].
func (f *Filter) SeesAlert(id string) bool {
	_, noun, object := fsm.SplitAlertID(id)
	return f.SeesObject(noun, object)
}

// seesNode reports whether the user may see a node. The agent of a client is hidden with the
// client.
func (f *Filter) seesNode(id string) bool {
	if !f.HidesAnything() {
		return true
	}
	if f.view.Nodes.Has(id) {
		return !f.hidden().agents[id]
	}

	// The state doesn't remember the client of a removed agent.
	removed := f.hidden().removedAgents
	if _, known := removed[id]; !known {
		removed[id] = wasAgent(f.view, id)
	}

	return !removed[id]
}

// wasAgent reports whether a removed node was the agent of a client.
func wasAgent(v *fsm.View, node string) bool {
	for c := range v.Certificates.By("node", node) {
		if slices.Contains(c.Roles, fsm.RoleClient) {
			return true
		}
	}

	for e := range v.Events.By("object", node) { // the audit trail outlasts the certificates
		if e.IsEnrolment() {
			return true
		}
	}

	return false
}

// seesToken reports whether the user may see a token. An enrolment is hidden with its client.
func (f *Filter) seesToken(t *fsm.Token) bool {
	clients := f.view.Clients
	switch e := t.Enrolment; {
	case e == nil:
		return true
	case e.New == nil:
		return f.SeesObject(clients.Name(), e.Client)
	case t.Used > 0:
		return f.SeesObject(clients.Name(), e.New.ID)
	default:
		if other, exists := clients.Named(e.New.Name); exists {
			return f.Sees(other)
		}
		return f.scope == nil
	}
}

// Find returns the row of a table with an id or a name. It returns nil if there is none, or if
// access lists never hide rows of this table.
func Find(v *fsm.View, noun, ref string) any {
	if row, ok := v.RemoteObjects.Get(ref); ok {
		return row
	}

	switch noun {
	case v.Clients.Name(), v.Assignments.Name():
		return find(v.Clients, ref)
	case v.Tasks.Name():
		return find(v.Tasks, ref)
	case v.Schedules.Name():
		return find(v.Schedules, ref)
	case v.Repositories.Name():
		return find(v.Repositories, ref)
	case v.Backups.Name():
		return find(v.Backups, ref)
	case v.Jobs.Name():
		return find(v.Jobs, ref)
	case v.Approvals.Name():
		return find(v.Approvals, ref)
	case v.Nodes.Name():
		return find(v.Nodes, ref)
	case v.Certificates.Name():
		return find(v.Certificates, ref)
	case v.Tokens.Name():
		return find(v.Tokens, ref)
	case v.ACLs.Name():
		if o, err := v.ObjectOfServerACL(ref); err == nil {
			return Find(v, o.Noun, o.ID)
		}

		_, object, _ := strings.Cut(ref, "/")
		return find(v.RemoteObjects, object)
	}

	return nil
}

func find[T any](t table.Table[T], ref string) any {
	if row, ok := t.Find(ref); ok {
		return row
	}

	return nil
}
