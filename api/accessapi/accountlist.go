package accessapi

import (
	"cmp"
	"slices"
	"strings"

	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// The states of an [Account].
const (
	paired   = "linked"
	unpaired = "unlinked"
	local    = "local"
	missing  = "missing"
	unknown  = "unknown"
)

// holder is a row of the list of users or groups.
type holder struct {
	view    *fsm.View
	kind    fsm.RemoteKind
	id      string // "" if only servers have it
	name    string
	enabled bool
	user    *fsm.User // only if the cluster has it
}

func userHolder(v *fsm.View, u *fsm.User) *holder {
	h := &holder{
		view:    v,
		kind:    fsm.ServerUser,
		name:    u.Name,
		enabled: u.Enabled,
	}
	if v.Users.Has(u.ID) {
		h.id, h.user = u.ID, u
	}

	return h
}

func groupHolder(v *fsm.View, g *fsm.Group) *holder {
	h := &holder{
		view:    v,
		kind:    fsm.ServerGroup,
		name:    g.Name,
		enabled: !g.Disabled,
	}
	if v.Groups.Has(g.ID) {
		h.id = g.ID
	}

	return h
}

// objects returns the objects of servers that the row shows, also those of disabled servers.
func (h *holder) objects() (all []*fsm.RemoteObject) {
	names := []string{fsm.FoldName(h.name)}
	if h.kind == fsm.ServerGroup && h.id != "" {
		names = append(names, fsm.FoldName(fsm.PredefinedServerGroups[h.id]))
		for _, l := range h.view.PairingsOf(h.kind, h.id) { // a server may still have a former name
			names = append(names, fsm.FoldName(l.Seen.Name))
		}
	}

	for _, name := range table.SortedSet(names) {
		for m := range model.Namesakes(h.view, h.kind, name) {
			isCertain := m.Name == h.name &&
				(h.kind == fsm.ServerUser || h.id == "" && fsm.IsBuiltInServerGroup(m.Name))
			if isCertain || model.ListedUnder(h.view, m) == h.id {
				all = append(all, m)
			}
		}
	}

	return all
}

// accounts returns what each server has or should have, sorted by server.
func (h *holder) accounts() []Account {
	objects := h.objects()
	all := make([]Account, 0, len(objects))

	for s := range h.view.Servers.All() {
		before := len(all)
		for _, m := range objects {
			if m.Server == s.ID {
				all = append(all, h.present(s, m))
			}
		}

		if len(all) == before && h.id != "" {
			all = append(all, h.absent(s)...)
		}
	}

	all = slices.DeleteFunc(all, func(a Account) bool { return h.id == "" && !a.isListed && !a.isPending })
	isUnlikeFirst := func(a Account) bool { return !a.hasAccessOf(&all[0]) }
	if h.id == "" && slices.ContainsFunc(all, isUnlikeFirst) {
		for i := range all {
			all[i].Differs, all[i].Reason = true, cmp.Or(all[i].Reason, "its namesakes differ")
		}
	}

	slices.SortFunc(all, func(a, b Account) int {
		return cmp.Or(cmp.Compare(a.Server, b.Server), cmp.Compare(a.Name, b.Name))
	})

	return all
}

func (a *Account) hasAccessOf(b *Account) bool {
	return a.Enabled == b.Enabled && slices.Equal(a.Groups, b.Groups) &&
		(a.Roles == nil || b.Roles == nil || slices.Equal(*a.Roles, *b.Roles))
}

// newAccount returns an account with its difference from the cluster, if the server is managed.
func (h *holder) newAccount(s *fsm.SesamServer, name, state string) Account {
	a := Account{
		Server:  model.NodeName(h.view, s.ID),
		Name:    name,
		State:   state,
		Managed: s.Mode == fsm.Managed,
		Groups:  []string{},
		server:  s,
	}

	if step := openSteps(h.view)[objectKey{s.ID, h.kind, name}]; step != nil {
		a.isPending, a.Blocks = true, step.Held == fsm.HeldUnpaired
		a.Differs, a.Reason = true, explainStep(step)
	}
	if !s.CanSync(h.kind) {
		a.State, a.Reason = unknown, "the server doesn't list its "+h.kind.Noun()
	}

	return a
}

func explainStep(step *fsm.Step) string {
	switch {
	case step.Held != "":
		return step.Held.Explain()
	case step.Refused:
		return "the server has refused the change"
	case step.Do == fsm.CreateStep:
		return "the server should have it"
	case step.Do == fsm.RemoveStep:
		return "it should be removed"
	case step.Do == fsm.DisableStep:
		return "it should be disabled"
	}

	return "it differs in: " + strings.Join(step.Fields, ", ")
}

// absent returns the account that a server should have or may have, if any.
func (h *holder) absent(s *fsm.SesamServer) []Account {
	a := h.newAccount(s, h.name, missing)
	if m := sesamsync.MayBeRenamed(h.view.Tables, new(h.view.PairingOn(s.ID, h.kind, h.id))); m != nil {
		a.Differs, a.Reason = true, "it may have been renamed to "+m.Name+" there"
		a.Unended = a.Reason
	}

	isUnseen := a.State == unknown && fsm.ValueOf(h.user).Provider == ""
	if isUnseen && h.user != nil {
		a.Unended = a.Reason
	}
	if !isUnseen && !a.Differs {
		return nil
	}

	return []Account{a}
}

func (h *holder) present(s *fsm.SesamServer, m *fsm.RemoteObject) Account {
	a := h.newAccount(s, m.Name, h.stateOf(s, m))
	a.RemoteID, a.isListed = m.Remote, !s.Disabled
	a.Enabled, a.Groups = m.Facts.Enabled, model.List(m.Facts.Groups)
	if m.Facts.HasRoles {
		a.Roles = new(model.List(m.Facts.Roles))
	}

	switch {
	case a.Differs || h.id == "":
	case a.State == unpaired:
		a.Differs, a.Reason = true, fsm.HeldUnpaired.Explain()
	case h.view.PairingOn(s.ID, h.kind, h.id).DoubtPassword:
		a.Reason = "a namesake may know its password; see the notice sync_review"
	case a.State == paired && !a.Enabled && h.view.PairingOn(s.ID, h.kind, h.id).Groupless:
		a.Reason = "the user has no group on this server"
	case a.State == paired && !a.Managed && !h.wants(m):
		a.Differs, a.Reason = true, "the server is standalone, and gets no changes"
	}

	a.Reason = cmp.Or(a.Reason, whyUnread(s))
	a.awaitsRead = a.State == paired && h.view.PairingOn(s.ID, h.kind, h.id).AwaitedRead != 0

	switch {
	case h.user != nil && (a.Enabled || a.State == unknown):
		a.Unended = whyUnended(h.view, &a)
	case a.awaitsRead:
		a.Unended = whyUnread(s)
	}

	return a
}

func (h *holder) stateOf(s *fsm.SesamServer, m *fsm.RemoteObject) string {
	l := h.view.PairingOn(s.ID, h.kind, h.id)

	switch {
	case h.kind == fsm.ServerGroup && fsm.PredefinedServerGroups[h.id] == m.Name:
		return paired
	case s.IsProtected(h.kind, m.Name):
		return local
	case h.id != "" && l.PointsTo(m):
		return paired
	}

	if own, _ := h.view.OwnPairing(m); fsm.ValueOf(own).Local {
		return local
	}

	return unpaired
}

// wants reports whether a paired object gives the access that the cluster wants. It is for standalone servers, whose
// differences are not computed.
func (h *holder) wants(m *fsm.RemoteObject) bool {
	if h.user == nil {
		return m.Facts.Enabled == h.enabled
	}

	account, belongs := h.user.AccountOn(m.Server)
	present, _ := sesamsync.PairedGroups(h.view.Tables, m)
	wanted := slices.DeleteFunc(slices.Clone(h.user.GroupsOn(m.Server)), func(id string) bool {
		g, ok := h.view.Groups.Get(id)
		return !ok || g.ServerName() == ""
	})

	enabled := h.enabled && belongs && !account.Disabled && !sesamsync.LacksGroup(h.view.Tables, h.user, m.Server)
	return m.Facts.Enabled == enabled && (!enabled || slices.Equal(present, wanted))
}

func whyUnended(v *fsm.View, a *Account) string {
	switch {
	case a.State == unknown:
		return a.Reason
	case a.State == local:
		return "it is the server's own"
	case a.State == unpaired:
		return "it is not linked to the user"
	case !a.Managed:
		return "the server is standalone"
	case sesamsync.InMaintenance(v.Tables, a.server):
		return "the server is in maintenance"
	}

	return whyUnread(a.server)
}

// whyUnread returns why a server's accounts may be out of date, or "".
func whyUnread(s *fsm.SesamServer) string {
	switch {
	case s.Disabled:
		return "the server is disabled"
	case !s.Reachable():
		return "the server can't be reached"
	}

	return ""
}

func anyDiffers(accounts []Account) bool {
	return slices.ContainsFunc(accounts, func(a Account) bool { return a.Differs })
}

// origins returns the cluster if it has the row, and the servers that have an account of its name.
func (h *holder) origins(accounts []Account) []string {
	all := []string{}
	if h.id != "" {
		all = append(all, fsm.OriginCluster)
	}

	for i := range accounts {
		if accounts[i].isListed && fsm.FoldName(accounts[i].Name) == fsm.FoldName(h.name) {
			all = append(all, accounts[i].Server)
		}
	}

	return slices.Compact(all)
}
