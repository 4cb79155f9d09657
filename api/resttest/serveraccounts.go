package resttest

import (
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
)

// ReportAccounts reports all users or groups of a server. Each is written as "ID NAME", followed by a user's groups
// or a group's roles. A minus before the id disables it.
func (env *Env) ReportAccounts(t testing.TB, server string, kind fsm.RemoteKind, lines ...string) {
	t.Helper()

	cmd := &command.ObserveObjects{Server: server, Kind: kind, Complete: true}
	for _, line := range lines {
		text, isDisabled := strings.CutPrefix(line, "-")
		words := strings.Fields(text)
		facts := fsm.Facts{Enabled: !isDisabled, Groups: words[2:]}
		if kind == fsm.ServerGroup {
			facts = fsm.Facts{Enabled: !isDisabled, HasRoles: true, Roles: words[2:]}
		}

		cmd.Objects = append(cmd.Objects, fsm.Observed{Remote: words[0], Name: words[1], Facts: facts})
	}

	s, _ := env.Current().Servers.Get(server)
	env.Must(t, "node:"+s.Monitor, cmd)
}

// AddNamesakes adds the standalone servers a and b, with the ids va and vb. Their users and groups share names.
func (env *Env) AddNamesakes(t testing.TB) {
	t.Helper()
	env.AddServer(t, "va", "a")
	env.ReportAccounts(t, "va", fsm.ServerUser, "11 mueller ADMIN", "12 otto HR", "13 eva RESTORE")
	env.ReportAccounts(t, "va", fsm.ServerGroup, "1 ADMIN All", "2 RESTORE", "7 HR ReadOnly")

	env.AddServer(t, "vb", "b")
	env.ReportAccounts(t, "vb", fsm.ServerUser, "-21 Mueller RESTORE", "22 otto RESTORE hr", "23 EVA ADMIN")
	env.ReportAccounts(t, "vb", fsm.ServerGroup, "1 ADMIN All", "2 RESTORE", "8 hr All")
}

// Decide pairs an object of a server, which imports it if the cluster lacks it, or leaves it to the server.
func (env *Env) Decide(t testing.TB, kind fsm.RemoteKind, server, name string, isLocal bool) {
	t.Helper()
	targets := []command.PairingTarget{{Server: server, Name: name}}
	env.Must(t, "user:admin", &command.PairObjects{Kind: kind, Objects: targets, Local: isLocal})
}
