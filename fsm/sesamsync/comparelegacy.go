package sesamsync

import (
	"cmp"
	"slices"
	"strings"

	"bcm/fsm"
)

// Before format 15, an equal name counted as the same object. Log entries of that time still need this.

// WantedObjects returns the objects of a kind that the cluster wants on a server, by name.
func WantedObjects(t *fsm.Tables, s *fsm.SesamServer, kind fsm.RemoteKind) map[string]*fsm.Step {
	all := make(map[string]*fsm.Step)
	add := func(name string, f fsm.Facts, user string) {
		if !s.IsProtected(kind, name) {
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
			if g.Limit.Clients != nil {
				continue
			}

			if !g.Predefined {
				add(g.Name, fsm.Facts{Enabled: !g.Disabled, Comment: g.Description}, "")
			} else if step := wantedBuiltInGroup(t, s, g); step != nil {
				all[step.Name] = step
			}
		}
	case fsm.ServerUser:
		for u := range t.Users.All() {
			if u.Provider != "" {
				continue // a copy would block the login through the directory
			}

			add(u.Name, fsm.Facts{
				Enabled: u.Enabled,
				Comment: u.FullName,
				Groups:  serverGroupNames(t, u),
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
		for _, l := range wantedACLs(t, s) {
			add(l.name, fsm.Facts{Enabled: true, Rights: l.rights}, "")
		}
	}

	return all
}

func compareByNames(t *fsm.Tables, s *fsm.SesamServer) []fsm.Step {
	var additions, removals []fsm.Step
	for _, k := range fsm.SyncedKinds {
		if s.MissingCapabilities[k.Capability] != "" {
			continue
		}
		b, c := compareKind(t, s, k.Kind)
		additions, removals = append(additions, b...), append(c, removals...)
	}

	return append(additions, removals...)
}

// compareKind returns the steps for one kind. The additions create and change objects, the
// removals disable and remove them.
func compareKind(t *fsm.Tables, s *fsm.SesamServer, kind fsm.RemoteKind) (additions, removals []fsm.Step) {
	wanted := WantedObjects(t, s, kind)
	for _, m := range RemoteObjectsOf(t, s.ID, kind) {
		want := wanted[m.Name]
		delete(wanted, m.Name)
		if want == nil {
			if step := stepForUnwanted(s, m); step != nil {
				removals = append(removals, *step)
			}
			continue
		}

		want.Do = fsm.ChangeStep
		want.Remote = m.Remote
		want.Was = &m.Facts
		want.Fields = m.Facts.Diff(&want.Facts)
		addSecret(t, s, want)

		if len(want.Fields) > 0 {
			additions = append(additions, *want)
		}
	}

	for _, want := range wanted {
		want.Do = fsm.CreateStep
		addSecret(t, s, want)
		additions = append(additions, *want)
	}

	byName := func(a, b fsm.Step) int { return cmp.Compare(a.Name, b.Name) }
	slices.SortFunc(additions, byName)
	slices.SortFunc(removals, byName)

	return additions, removals
}

// stepForUnwanted returns the step for an object that only the server has, nil when it stays as it
// is.
func stepForUnwanted(s *fsm.SesamServer, m *fsm.RemoteObject) *fsm.Step {
	step := &fsm.Step{
		Do:     fsm.RemoveStep,
		Kind:   m.Kind,
		Name:   m.Name,
		Remote: m.Remote,
		Was:    &m.Facts,
	}

	noun, _, _ := strings.Cut(m.Name, "/") // only access lists have a noun in their name
	switch {
	case s.IsProtected(m.Kind, m.Name):
		return nil
	case m.Kind == fsm.ServerACL && s.MissingCapabilities[fsm.ACLCapability(noun)] != "":
		return nil
	case m.Managed:
		return step
	case m.Kind == fsm.ServerACL: // the cluster has no list for its object
		return nil
	case m.Kind == fsm.ServerCredential: // the credential belongs to the server alone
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

// serverACL is an access list as servers store it.
type serverACL struct {
	name   string // "clients/NAME", "tasks/NAME" or "schedules/NAME"
	rights []string
}

// wantedACLs returns the access lists that the cluster wants on a server: those of its own
// objects whose names exist on the server, too. Repositories have no counterpart there.
func wantedACLs(t *fsm.Tables, s *fsm.SesamServer) (lists []serverACL) {
	kinds := map[string]fsm.RemoteKind{
		fsm.ClientSchema.Name:   fsm.ServerClient,
		fsm.TaskSchema.Name:     fsm.ServerTask,
		fsm.ScheduleSchema.Name: fsm.ServerSchedule,
	}

	for a := range t.ACLs.All() {
		kind, ok := kinds[a.Noun]
		if !ok || s.MissingCapabilities[fsm.ACLCapability(a.Noun)] != "" {
			continue
		}

		o, err := t.NamedObject(a.Noun, a.Object)
		if err != nil {
			continue
		}
		if _, exists := t.RemoteObject(s.ID, kind, o.Name); !exists {
			continue
		}

		rights := serverACLEntries(t, a)
		if s.MissingCapabilities[fsm.CanUsers] != "" { // the server's users are unknown, so only groups count
			rights = slices.DeleteFunc(rights, func(r string) bool { return strings.HasPrefix(r, "USER/") })
		}

		lists = append(lists, serverACL{a.Noun + "/" + o.Name, rights})
	}

	return lists
}

func canTakeOverByName(t *fsm.Tables, s *fsm.SesamServer, m *fsm.RemoteObject) bool {
	if m.Managed || s.IsProtected(m.Kind, m.Name) {
		return false
	}

	switch m.Kind {
	case fsm.ServerGroup:
		_, known := t.Groups.Find(m.Name)
		return !known && fsm.CheckName(m.Name) == nil && fsm.CheckUnambiguous(m.Name) == nil
	case fsm.ServerUser:
		_, known := t.Users.Find(m.Name)
		return !known && fsm.CheckName(m.Name) == nil && fsm.CheckUnambiguous(m.Name) == nil
	case fsm.ServerExternal:
		return (m.Facts.Enabled || m.DisabledByCluster) &&
			fsm.IsExternalName(m.Name) &&
			ExternalGroups(t)[m.Name] == nil
	}

	return false
}

// wantedBuiltInGroup returns a server's counterpart of a predefined group as the cluster wants it, or nil
// if the cluster leaves it alone. The cluster only enables and disables it.
func wantedBuiltInGroup(t *fsm.Tables, s *fsm.SesamServer, g *fsm.Group) *fsm.Step {
	m, exists := t.RemoteObject(s.ID, fsm.ServerGroup, g.ServerName())
	if !exists || !g.EverDisabled {
		return nil
	}

	facts := m.Facts
	facts.Enabled = !g.Disabled

	return &fsm.Step{Kind: fsm.ServerGroup, Name: m.Name, Facts: facts}
}
