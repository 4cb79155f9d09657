package loginapi_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/go-ldap/ldap/v3"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
	"bcm/internal/test/testenv"
	"bcm/internal/test/testenv/providers"
)

const password = providers.Password

// withDirectory returns a grid whose provider corp makes the given users Operators.
func withDirectory(t *testing.T, users ...string) (grid, *providers.OpenLDAP) {
	t.Helper()
	t.Parallel()

	g, d := newGrid(t), providers.StartOpenLDAP(t)
	var members []string
	for _, name := range users {
		members = append(members, providers.UserDN(name))
	}

	d.AddUsers(users...)
	d.AddGroup("ops", members...)

	g.do(201, "POST /v1/credentials", object{
		"name": "ldap", "type": "LDAP", "url": d.URL, "user_base": providers.People, "base": providers.Groups,
		"manager": providers.Reader, "secret": password,
	})
	g.do(201, "POST /v1/providers", object{"name": "corp", "credential": "ldap", "ca": d.CA})
	g.do(200, "PATCH /v1/groups/Operators", object{"external": []string{"CN=Ops, OU=Groups, DC=example, DC=org"}})

	return g, d
}

func TestDirectoryLogin(t *testing.T) {
	g, d := withDirectory(t, "ada")
	d.AddUsers("eve")
	d.Add("ou=far,"+providers.People, "objectClass", "referral", "objectClass", "extensibleObject",
		"ref", "ldap://"+testenv.ReserveAddress(t)+"/ou=far") // following it would fail
	d.AddGroup("Prüfer")
	d.AddGroup("outer", providers.GroupDN("ops"), providers.GroupDN("Prüfer"))
	d.Set(providers.GroupDN("Prüfer"), "member", providers.GroupDN("outer")) // a cycle
	g.do(200, "PATCH /v1/groups/Auditors", object{"external": []string{"PRU\u0308FER"}})

	for _, spelling := range []string{"ada", "ADA", " ada ", "ａｄａ"} {
		g.has(g.logIn(200, spelling, password)["user"], "name:ada", "Dr ada", "Auditors Operators", "provider:corp")
	}

	for _, wrong := range [][2]string{{"ada", ""}, {"ada", "wrong"}, {"*", password}, {"a*)(uid=*", password}} {
		g.logIn(401, wrong[0], wrong[1])
	}

	g.has(g.logIn(403, "eve", password), "in no group that gives rights")
	if n := g.Current().Users.Len(); n != 2 {
		t.Errorf("got %d users, want admin and ada", n)
	}

	g.Logins = nil
	g.logIn(401, "ADA", "wrong")
	g.has(g.Logins, "ada 192.0.2.1 false") // all spellings count for the account

	if err := d.Owner.ModifyDN(ldap.NewModifyDNRequest(providers.UserDN("ada"), "uid=lovelace", true, "")); err != nil {
		t.Fatal(err)
	}

	d.Set(providers.GroupDN("ops"), "member", providers.UserDN("lovelace"))
	g.has(g.logIn(200, "lovelace", password)["user"], "name:ada")

	g.do(409, "PATCH /v1/users/ada", object{"groups": []string{fsm.Superusers}})
	g.do(409, "PATCH /v1/users/ada", object{"password": "a password of her own"})
	g.do(200, "PATCH /v1/users/ada", object{"enabled": false})
	g.logIn(401, "lovelace", password)

	wanted := sesamsync.WantedObjects(g.Current().Tables, new(fsm.SesamServer), fsm.ServerUser)
	if wanted["ada"] != nil || wanted["admin"] == nil {
		t.Errorf("got the users %v for servers, want only the local one", wanted)
	}
}

// Three wrong binds lock an account, so a login must make only one.
func TestOneBindForEachLogin(t *testing.T) {
	g, _ := withDirectory(t, "ada")
	for range 2 {
		g.as("", 401, "POST /v1/login", object{"name": "ada", "password": "wrong ", "may_trim": true})
	}

	g.as("", 200, "POST /v1/login", object{"name": "ada", "password": password + " ", "may_trim": true})
}

func TestNamesAreNeverPaired(t *testing.T) {
	g, _ := withDirectory(t, "ada", "admin")
	g.addUser("Ada", fsm.Superusers)

	g.logIn(401, "admin", password)
	g.has(g.logIn(403, "ada", password), "bcm user update Ada --provider corp")

	g.do(200, "PATCH /v1/users/Ada", object{"provider": "corp"})
	g.logIn(401, "Ada", resttest.AdminPassword)
	g.has(g.do(409, "PATCH /v1/users/admin", object{"provider": "corp"}), "without a provider")
	g.has(g.logIn(200, "ada", password)["user"], "name:Ada", "groups:[Operators]")

	g.do(409, "DELETE /v1/providers/corp", nil)
	g.do(409, "DELETE /v1/credentials/ldap", nil)
	g.do(422, "PATCH /v1/users/Ada", object{"provider": ""})
	g.do(200, "PATCH /v1/users/Ada", object{"provider": "", "password": "a password of her own"})
	g.do(204, "DELETE /v1/providers/corp", nil)
}

func TestLeavers(t *testing.T) {
	g, d := withDirectory(t, "ada", "bob", "cy", "stays")
	g.do(200, "PATCH /v1/groups/Administrators", object{"external": []string{"ops"}})

	var sessions, tokens []string
	for _, name := range []string{"ada", "bob", "cy", "stays"} {
		s := g.session(name, password)
		sessions = append(sessions, s)
		tokens = append(tokens, fmt.Sprint(g.as(s, 201, "POST /v1/api-tokens", object{})["token"]))
	}

	join := g.as(sessions[0], 201, "POST /v1/join-tokens", object{"roles": []string{fsm.RoleStorage}})
	for range 3 { // anybody can lock an account like this
		g.logIn(401, "stays", "wrong")
	}

	d.Remove(providers.UserDN("ada"))
	d.Set(providers.UserDN("bob"), "pwdAccountLockedTime", "000001010000Z")
	d.Set(providers.GroupDN("ops"), "member", providers.UserDN("bob"), providers.UserDN("stays"))

	g.sync(object{"dry_run": true}, "suspend ada, suspend bob, suspend cy")
	g.as(sessions[0], 200, "GET /v1/me", nil)
	g.sync(object{}, "suspend ada, suspend bob, suspend cy")
	g.sync(object{}, "")

	for i, status := range []int{401, 401, 401, 200} {
		g.as(sessions[i], status, "GET /v1/me", nil)
		g.as(tokens[i], status, "GET /v1/me", nil)
	}

	if token, _ := g.Current().Tokens.Get(fmt.Sprint(join["id"])); !token.Revoked {
		t.Error("got a working join token of a leaver, want it revoked")
	}

	d.Set(providers.UserDN("bob"), "pwdAccountLockedTime")
	g.sync(object{}, "resume bob")
	g.as(tokens[1], 200, "GET /v1/me", nil)

	g.Tick(fsm.MaxSuspended + fsm.Day)
	g.has(g.as(tokens[3], 401, "GET /v1/me", nil), "has not confirmed")
	d.Set(providers.GroupDN("ops"), "member",
		providers.UserDN("bob"), providers.UserDN("cy"), providers.UserDN("stays"))
	g.sync(object{}, "resume cy")
	g.as(tokens[2], 401, "GET /v1/me", nil)
	g.as(tokens[3], 200, "GET /v1/me", nil)

	// Her name is created anew in the directory, and paired with the old account.
	g.do(200, "PATCH /v1/users/ada", object{"provider": "corp", "subject": "a-new-entry"})
	g.as(tokens[0], 401, "GET /v1/me", nil)
}

func TestFaultyDirectoryLocksNobodyOut(t *testing.T) {
	g, d := withDirectory(t, "ada", "bob")
	ada := g.session("ada", password)
	g.session("bob", password)

	for _, field := range []string{"user_base", "base"} { // searches there succeed, and find nothing
		g.do(200, "PATCH /v1/credentials/ldap", object{field: providers.Reader})
		g.sync(object{}, "hold ada, hold bob")
		if !g.hasAlert("provider_leavers") {
			t.Errorf("a wrong %s: got no alert, want one", field)
		}

		g.do(200, "PATCH /v1/credentials/ldap", object{"user_base": providers.People, "base": providers.Groups})
		g.sync(object{}, "")
	}

	for i := range 6 { // more than the size limit
		d.AddGroup(fmt.Sprint("more", i), providers.UserDN("bob"))
	}

	g.has(g.do(200, "POST /v1/providers/corp/sync", nil), "size limit")

	d.Stop()
	g.do(502, "POST /v1/providers/corp/sync", nil)
	g.logIn(502, "ada", password)
	g.logIn(200, "admin", resttest.AdminPassword)
	g.as(ada, 200, "GET /v1/me", nil)

	if !g.hasAlert("provider_failing") || g.hasAlert("provider_leavers") {
		t.Errorf("got the alerts %v, want provider_failing", g.Alerts(t))
	}
}

func TestHeldLeaversCanBeForced(t *testing.T) {
	g, d := withDirectory(t, "ada")
	ada := g.session("ada", password)
	d.Remove(providers.UserDN("ada"))

	g.sync(object{}, "hold ada")
	g.sync(object{"force": true}, "suspend ada")
	g.as(ada, 401, "GET /v1/me", nil)
}

func TestDirectoryCheck(t *testing.T) {
	g, d := withDirectory(t, "ada")
	silent := testenv.Listen(t, testenv.ReserveAddress(t)) // accepts connections, and never answers

	for _, c := range []struct {
		path        string
		wrong, good object
		says        string
	}{
		{"credentials/ldap", object{"secret": "wrong"}, object{"secret": password}, "refuses the account"},
		{"providers/corp", object{"ca": ""}, object{"ca": d.CA}, "--provider-ca"},
		{
			"credentials/ldap", object{"user_base": providers.Groups},
			object{"user_base": "uid={0}," + providers.People}, "no entry below",
		},
		{
			"credentials/ldap", object{"base": "ou=none,dc=example,dc=org"}, object{"base": providers.Groups},
			"has no entry",
		},
		{
			"groups/Operators", object{"external": []string{"opps"}}, object{"external": []string{"ops"}},
			`no group "opps"`,
		},
		{
			"credentials/ldap", object{"url": "ldaps://" + silent.Addr().String(), "secret": password},
			object{"url": d.PlainURL, "secret": password}, "no answer within",
		},
	} {
		g.do(200, "PATCH /v1/"+c.path, c.wrong)
		g.has(g.do(200, "POST /v1/providers/corp/test", nil), "ok:false", c.says)

		g.do(200, "PATCH /v1/"+c.path, c.good)
		if got := g.do(200, "POST /v1/providers/corp/test", object{"user": "ada"}); got["ok"] != true {
			t.Errorf("with %v: got %v, want no fault", c.good, got)
		}
	}

	g.do(200, "PATCH /v1/credentials/ldap", object{"url": "ldaps://" + testenv.ReserveAddress(t), "secret": password})
	g.do(200, "PATCH /v1/providers/corp", object{"urls": []string{d.URL}, "secret": password})
	g.logIn(200, "ada", password)
	g.has(g.do(200, "POST /v1/providers/corp/test", nil), "ok:false", "connection refused")

	d.Add("ou=branch,"+providers.Groups, "objectClass", "organizationalUnit")
	d.Add("cn=ops,ou=branch,"+providers.Groups, "objectClass", "groupOfNames", "member", providers.Reader)
	g.has(g.do(200, "POST /v1/providers/corp/test", nil), `2 groups are called "ops"`)
}

func TestEndDatesAndChangedMappings(t *testing.T) {
	g, d := withDirectory(t, "ada", "bob")
	g.do(200, "PATCH /v1/providers/corp", object{"id_field": "uid"})
	g.logIn(401, `other\ada`, password)
	sessions := []string{g.session(`CORP\ada`, password), g.session("bob", password)}

	d.Set(providers.UserDN("ada"), "pwdEndTime", "20200101000000Z")
	g.sync(object{}, "suspend ada")
	g.do(200, "PATCH /v1/groups/Operators", object{"external": []string{"others"}})
	g.sync(object{}, "suspend bob")
	g.wantAccess(sessions, 401, 401)
}

func TestProvidersNeedTheRightsThatTheyGive(t *testing.T) {
	g, _ := withDirectory(t, "ada")
	g.addUser("adm", fsm.Administrators)
	adm := g.SpeaksFor(t, "u-adm")

	g.as(adm, 200, "PATCH /v1/providers/corp", object{"name_field": "uid"})
	g.do(200, "PATCH /v1/groups/Superusers", object{"external": []string{"root"}})
	g.as(adm, 403, "PATCH /v1/providers/corp", object{"urls": []string{"ldaps://mine.test"}})
	g.as(adm, 403, "POST /v1/providers", object{"name": "mine", "credential": "ldap"})
}

func TestApprovalsWithDirectory(t *testing.T) {
	g, _ := withDirectory(t, "ada")
	g.addUser("root", fsm.Superusers)
	g.do(200, "PATCH /v1/groups/Superusers", object{"external": []string{"ops"}})
	g.do(200, "PATCH /v1/settings", object{"approval": object{"required": true}})

	grant := func(status int) object {
		id := g.do(202, "PATCH /v1/settings", object{"approval": object{"required": false}})["id"]
		return g.as(g.session("ada", password), status, fmt.Sprint("POST /v1/approvals/", id, "/grant"), nil)
	}

	g.session("ada", password)
	g.has(grant(403), "is new")

	g.Tick(command.ControlTTL + fsm.Day)
	g.do(200, "PATCH /v1/credentials/ldap", object{"rank": 1})
	g.has(grant(403), "changed the provider")

	g.Tick(command.ControlTTL + fsm.Day)
	grant(200)
}

func TestActiveDirectory(t *testing.T) {
	testenv.Long(t, "provisions a domain")
	t.Parallel()

	g, dc := newGrid(t), providers.StartDomainController(t)
	for _, line := range []string{
		"user create reader " + password, "user create ada " + password, "user create bob " + password,
		"user create cy " + password, "group add inner", "group add outer", "group add primary",
		"group addmembers inner ada,cy", "group addmembers outer inner,primary", "group addmembers primary bob",
		"user setprimarygroup bob primary",
	} {
		dc.Tool(strings.Fields(line)...)
	}

	g.do(201, "POST /v1/credentials", object{
		"name": "ad", "type": "AD", "url": dc.URL, "domain": "ad.test", "manager": "reader@ad.test", "secret": password,
	})
	g.do(201, "POST /v1/providers", object{"name": "corp", "credential": "ad", "ca": dc.CA})
	g.do(200, "PATCH /v1/groups/Operators", object{"external": []string{"cn=outer,cn=users,dc=ad,dc=test"}})

	if got := g.do(200, "POST /v1/providers/corp/test", object{"user": "bob"}); got["ok"] != true {
		t.Fatalf("got %v, want no fault", got)
	}

	for _, name := range []string{"ada", `AD\ada`, "Ada@ad.test", "bob", "cy"} {
		g.has(g.logIn(200, name, password)["user"], "groups:[Operators]")
	}

	g.logIn(401, "ada", "wrong")
	g.logIn(403, "reader", password)
	g.logIn(401, `OTHER\ada`, password)
	g.sync(object{}, "")

	dc.Tool("user", "disable", "ada")
	dc.Tool("user", "setexpiry", "bob", "--days=0")
	g.sync(object{}, "suspend ada, suspend bob")

	if !slices.Equal(g.user("cy").Groups, []string{"operators"}) || g.Current().Users.Len() != 4 {
		t.Errorf("got %d users, and the groups %v for cy", g.Current().Users.Len(), g.user("cy").Groups)
	}

	dc.Tool("group", "add", "mail", "--group-type=Distribution")
	g.do(200, "PATCH /v1/groups/Auditors", object{"external": []string{"mail"}})
	g.has(g.do(200, "POST /v1/providers/corp/test", nil), "distribution group")

	// Leavers are found even if the domain is set up as a plain directory.
	const users = "cn=users,dc=ad,dc=test"
	g.do(200, "PATCH /v1/credentials/ad", object{"type": "LDAP", "domain": "", "user_base": users, "base": users})
	g.do(200, "PATCH /v1/providers/corp", object{"name_field": "sAMAccountName"})
	g.sync(object{}, "")
	dc.Tool("user", "disable", "cy")
	g.sync(object{}, "suspend cy")
}
