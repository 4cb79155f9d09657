package e2e

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"bcm/cmd/bcm/dev"
)

// commonAccount is one that all servers had before bcm came.
type commonAccount struct{ name, password, group string }

func commonAccounts() []commonAccount {
	groups := []string{"ADMIN", "OPERATOR", "OPERATOR", "BACKUP", "RESTORE"}
	all := []commonAccount{{"monitoring", "Watches-all-night-1", "OPERATOR"}}
	for i := range 30 {
		name := fmt.Sprintf("p%02d", i)
		all = append(all, commonAccount{name, "Secret-of-" + name, groups[i%len(groups)]})
	}

	return all
}

// wantAccessAsBefore checks that each account logs in with its first password, and has only its first group.
func wantAccessAsBefore(t *testing.T, s dev.FileServer) {
	t.Helper()

	var users []struct {
		Name   string
		Groups []struct{ Name string }
	}
	sesamCall(t, s, http.MethodGet, "/sep/api/v2/users", nil, &users)

	groupsOf := make(map[string][]string)
	for _, u := range users {
		for _, group := range u.Groups {
			groupsOf[u.Name] = append(groupsOf[u.Name], group.Name)
		}
	}

	for _, a := range commonAccounts() {
		s.Admin, s.Password = a.name, a.password
		sesamCall(t, s, http.MethodGet, "/sep/api/v2/clients", nil, nil)

		if !slices.Equal(groupsOf[a.name], []string{a.group}) {
			t.Fatalf("%s on %s: got the groups %q, want %s", a.name, s.Name, groupsOf[a.name], a.group)
		}
	}
}

// With the three commands that add the servers, these are eight.
func TestFirstDayOfServersLocksNobodyOut(t *testing.T) {
	t.Parallel()

	g := newTestGrid(t, "--managers=1", "--backup-managers=0", "--storages=0", "--demo=false", "--sesam=3")
	for _, s := range g.file.Sesam {
		for _, a := range commonAccounts() {
			account := object{"name": a.name, "password": a.password, "groups": []string{a.group}}
			sesamCall(t, s, http.MethodPost, sesamControl+"api/users/create", account, nil)
		}
	}

	for _, s := range g.file.Sesam {
		g.awaitTotal("/v1/nodes/"+s.Name+"/objects?kind=user&q=p29", 1)
		g.awaitTotal("/v1/nodes/"+s.Name+"/objects?kind=location", 4) // they are read last
	}

	wantNoChange := func() {
		for _, s := range g.file.Sesam {
			wantAccessAsBefore(t, s)
		}
	}

	for _, line := range []string{
		"server mode sesam-1 managed --take-over",
		"server mode sesam-2 managed --take-over",
		"server mode sesam-3 managed --take-over",
		"server sync resolve user --all --link * --yes",
	} {
		g.mustRun(strings.Fields(line)...)
		wantNoChange()
	}

	login := object{"name": g.file.Admin.Name, "password": g.file.Admin.Password}
	g.mustCall(http.MethodPost, "/v1/login", login, nil)
	g.awaitInSync("all servers are in step", 3)
	g.awaitNoWarning("single_manager")

	var conflicts struct{ Items []object }
	g.mustCall(http.MethodGet, "/v1/sync/conflicts", nil, &conflicts)
	if len(conflicts.Items) > 0 {
		t.Errorf("got the conflicts %v, want none", conflicts.Items)
	}

	wantNoChange()
}
