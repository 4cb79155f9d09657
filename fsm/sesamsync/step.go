package sesamsync

import (
	"cmp"
	"slices"
	"strings"

	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/catalog"
	"bcm/fsm/remote"
	"bcm/fsm/sesamstate"
	"bcm/fsm/table"
)

// Revision returns the revision of what managed servers should have.
func Revision(t *fsm.Tables) uint64 { return t.Counter(sesamstate.SyncRevision) }

// WantedObjects returns the objects of a kind that the cluster wants on a server, by name.
func WantedObjects(t *fsm.Tables, s *sesamstate.SesamServer, kind fsm.RemoteKind) map[string]*fsm.Step {
	all := make(map[string]*fsm.Step)
	add := func(name string, f fsm.Facts, user string) {
		if !s.Untouched(kind, name) {
			all[name] = &fsm.Step{
				Kind:  kind,
				Name:  name,
				Facts: f,
				User:  user,
			}
		}
	}

	switch kind {
	case fsm.ServerGroup:
		for g := range t.Groups.All() {
			if !g.Predefined {
				add(g.Name, fsm.Facts{Enabled: true, Comment: g.Description}, "")
			}
		}
	case fsm.ServerUser:
		for u := range t.Users.All() {
			add(u.Name, fsm.Facts{
				Enabled: u.Enabled,
				Comment: u.FullName,
				Groups:  groupsThere(t, u),
			}, u.ID)
		}
	case fsm.ServerExternal:
		for name, groups := range ExternalGroups(t) {
			add(name, fsm.Facts{Enabled: true, Groups: groups}, "")
		}
	case fsm.ServerCredential:
		for c := range t.Credentials.All() {
			if c.WantedOn(s) {
				add(c.Name, fsm.Facts{Enabled: c.Enabled, Directory: &c.Directory}, c.ID)
			}
		}
	case fsm.ServerACL:
		for _, l := range listsThere(t, s) {
			add(l.name, fsm.Facts{Enabled: true, Rights: l.rights}, "")
		}
	}

	return all
}

// groupsThere returns the names that the groups of a user have on servers.
func groupsThere(t *fsm.Tables, u *access.User) []string {
	var names []string
	for _, id := range u.Groups {
		g, ok := t.Groups.Get(id)
		if ok && g.ServerName() != "" {
			names = append(names, g.ServerName())
		}
	}

	return table.SortedSet(names)
}

// Compare returns the steps that would bring a server to what the cluster wants, in the
// order in which they can be carried out: objects on which others depend are created first
// and removed last. Objects that only the server has are disabled; those that the cluster
// created there are removed. Steps for which the server lacks the capability are left out.
// The result depends on nothing but the view. When it is empty, the server is in step.
func Compare(t *fsm.Tables, s *sesamstate.SesamServer) []fsm.Step {
	var build, clear []fsm.Step
	for _, k := range sesamstate.SyncedKinds {
		if s.Lacks[k.Capability] != "" {
			continue
		}
		b, c := compare(t, s, k.Kind)
		build, clear = append(build, b...), append(c, clear...)
	}

	steps := append(build, clear...)
	for i := range steps {
		steps[i].Identify()
		steps[i].Refused = remote.HasWish(s.Sync.Refused, steps[i].Wish)
	}

	return steps
}

// compare returns the steps for one kind. Those in build create and change objects, those
// in clear disable and remove them.
func compare(t *fsm.Tables, s *sesamstate.SesamServer, kind fsm.RemoteKind) (build, clear []fsm.Step) {
	wanted := WantedObjects(t, s, kind)
	for _, m := range RemoteObjectsOf(t, s.ID, kind) {
		want := wanted[m.Name]
		delete(wanted, m.Name)
		if want == nil {
			if step := unwanted(s, m); step != nil {
				clear = append(clear, *step)
			}
			continue
		}

		want.Do = fsm.ChangeStep
		want.Remote = m.Remote
		want.Was = &m.Facts
		want.Fields = m.Facts.Diff(&want.Facts)
		addSecret(t, s, want)

		if len(want.Fields) > 0 {
			build = append(build, *want)
		}
	}

	for _, want := range wanted {
		want.Do = fsm.CreateStep
		addSecret(t, s, want)
		build = append(build, *want)
	}

	byName := func(a, b fsm.Step) int { return cmp.Compare(a.Name, b.Name) }
	slices.SortFunc(build, byName)
	slices.SortFunc(clear, byName)

	return build, clear
}

// unwanted returns the step for an object that only the server has, nil when it stays as it
// is.
func unwanted(s *sesamstate.SesamServer, m *sesamstate.RemoteObject) *fsm.Step {
	step := &fsm.Step{
		Do:     fsm.RemoveStep,
		Kind:   m.Kind,
		Name:   m.Name,
		Remote: m.Remote,
		Was:    &m.Facts,
	}

	noun, _, _ := strings.Cut(m.Name, "/") // of an access list
	switch {
	case s.Untouched(m.Kind, m.Name):
		return nil
	case m.Kind == fsm.ServerACL && s.Lacks[sesamstate.CanList(noun)] != "":
		return nil
	case m.Ours:
		return step
	case m.Kind == fsm.ServerACL: // the cluster has no list for its object
		return nil
	case m.Kind == fsm.ServerCredential: // the server's own
		return nil
	case !m.Facts.Enabled:
		return nil
	}

	step.Do = fsm.DisableStep
	step.Facts = m.Facts
	step.Fields = []string{"enabled"}
	step.Facts.Enabled = false

	return step
}

// addSecret adds the secret that a server still has to get: the new password of a user, or
// the secret of a credential. The secret of a credential cannot be read back from the
// server, so it is sent once, and again when the credential has to be created again.
func addSecret(t *fsm.Tables, s *sesamstate.SesamServer, step *fsm.Step) {
	c, ok := t.Credentials.Get(step.User)
	if ok && step.Kind == fsm.ServerCredential && len(c.Sealed) > 0 &&
		(step.Do == fsm.CreateStep || s.Secrets[c.ID] != c.Version) {
		step.Sealed, step.Version = c.Sealed, c.Version
		step.Fields = append(step.Fields, "secret")
	}

	p, ok := t.Passwords.Get(step.User)
	if ok && step.Kind == fsm.ServerUser && len(p.Sealed) > 0 && slices.Contains(p.Waiting, s.ID) {
		step.Sealed = p.Sealed
		step.Fields = append(step.Fields, "password")
	}
}

// listThere is an access list as servers store it.
type listThere struct {
	name   string // "clients/NAME", "tasks/NAME" or "schedules/NAME"
	rights []string
}

// listsThere returns the access lists that the cluster wants on a server: those of its own
// objects whose names exist on the server, too. Repositories have no counterpart there.
func listsThere(t *fsm.Tables, s *sesamstate.SesamServer) (lists []listThere) {
	kinds := map[string]fsm.RemoteKind{
		catalog.ClientSchema.Name:   fsm.ServerClient,
		catalog.TaskSchema.Name:     fsm.ServerTask,
		catalog.ScheduleSchema.Name: fsm.ServerSchedule,
	}

	for a := range t.ACLs.All() {
		kind, ok := kinds[a.Noun]
		if !ok || s.Lacks[sesamstate.CanList(a.Noun)] != "" {
			continue
		}

		o, err := t.NamedObject(a.Noun, a.Object)
		if err != nil {
			continue
		}
		if _, there := t.RemoteObject(s.ID, kind, o.Name); !there {
			continue
		}

		rights := rightsThere(t, a)
		if s.Lacks[sesamstate.CanUsers] != "" { // its users cannot be told apart
			rights = slices.DeleteFunc(rights, func(r string) bool { return strings.HasPrefix(r, "USER/") })
		}

		lists = append(lists, listThere{a.Noun + "/" + o.Name, rights})
	}

	return lists
}

// rightsThere returns the entries of an access list with the names that servers use.
func rightsThere(t *fsm.Tables, a *access.ACL) []string {
	var rights []string
	for _, id := range a.GroupIDs {
		g, ok := t.Groups.Get(id)
		if ok && g.ServerName() != "" {
			rights = append(rights, "GROUP/"+g.ServerName())
		}
	}

	for _, id := range a.UserIDs {
		if u, ok := t.Users.Get(id); ok {
			rights = append(rights, "USER/"+u.Name)
		}
	}

	return table.SortedSet(rights)
}
