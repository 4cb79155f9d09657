package clusterapi_test

import (
	"strings"

	"bcm/api/resttest"
	"bcm/fsm"
)

// neutralRoutes neither withdraw access nor protect data in the state. A restore undoes them, or they store nothing.
const neutralRoutes = `
	createAPIToken createJoinToken createUser createGroup createCredential createProvider createReceiver removeACL
	join addNode login finishLogin createLoginTicket offerFactor
	createClient removeClient createTask removeTask createSchedule updateSchedule removeSchedule
	createBackup rerunBackup cancelBackup acceptBackup deleteBackup emptyBin grantApproval silenceAlert startTask
	restoreBackup verifyBackup drillBackup cancelDrill cancelVerification
	undoRestore rejectBackup
	updateRepository removeRepository adoptRepository copyRepository extendRepository repairRepository
	restoreRepository scrubRepository verifyRepository
	drainNode reclaimNode freeNodeSpace startBalance removeBucket acknowledgeTampering
	confirmClock transferLeadership removeMember saveRecoveryKit restoreSnapshot runSync
	previewSnapshot previewSchedule previewRetention explainAssignment probeServer checkServer testProvider
	testReceiver proxyNode passThrough passClient`

// withdrawal is a call that withdraws access or protects data.
type withdrawal struct {
	route  string
	before string // requests before the snapshot, one in each line: METHOD PATH BODY
	call   string
	effect probe
}

const (
	newCredential = `POST credentials {"name":"ldap","type":"LDAP","url":"ldaps://ldap.test","user_base":"dc=x",` +
		`"manager":"cn=bcm","secret":"s3cret","servers":["*"]}`
	newProvider   = `POST providers {"name":"corp","issuer":"https://id.test","client_id":"bcm"}`
	newMailServer = `PUT mail-server?untested=true {"address":"mail.test:587","from":"bcm@example.org"}`
	newReceiver   = newMailServer + "\n" + `POST receivers {"name":"ops","type":"email","to":["a@x.test","b@x.test"]}`
	newSession    = `POST login {"name":"admin","password":"` + resttest.AdminPassword + `"}`
	newFactor     = `POST me/factor-offers {"type":"totp"}` + "\n" +
		`POST me/factors {"name":"phone","ticket":"$ticket","code":"$code"}`
	withFactor = newSession + "\n" + newFactor
	newMount   = "PUT backups/b1/mounts/m1"
	openServer = `PATCH nodes/v1 {"passthrough":true}`
	silence    = "alerts/single_manager:cluster:grid/silence"
)

// patch changes one field from a value to another, and watches that field. from is "" for the initial value.
func patch(route, path, field, from, to string, before ...string) withdrawal {
	request := func(value string) string { return "PATCH " + path + ` {"` + field + `":` + value + "}" }
	if from != "" {
		before = append(before, request(from))
	}

	return withdrawal{route, strings.Join(before, "\n"), request(to), shown(path, field)}
}

func (w withdrawal) seenBy(effect probe) withdrawal {
	w.effect = effect
	return w
}

func peopleWithdrawals() []withdrawal {
	hasSession := stored(func(v *fsm.View) any {
		for t := range v.Tokens.By("kind", string(fsm.Session)) {
			return !t.Revoked
		}
		return false
	})
	factors := row("Logins", "u-admin", "Factors")

	return []withdrawal{
		patch("updateUser", "users/ada", "enabled", "", "false"),
		patch("updateUser", "users/ada", "groups", "", "[]"),
		patch("updateUser", "users/ada", "password", "", `"correct horse staple"`).
			seenBy(row("Users", "u-ada", "Password")),
		{"removeUser", "", "DELETE users/ada", shown("users/ada", "enabled")},
		patch("updateGroup", "groups/g1", "enabled", "", "false"),
		patch("updateGroup", "groups/g1", "rights", "", `["backups:read"]`),
		patch("updateGroup", "groups/g1", "rank", "", "10"),
		patch("updateGroup", "groups/g1", "external", `["CN=A"]`, "[]"),
		patch("updateGroup", "groups/g1", "claims", `["corp=a"]`, "[]", newProvider),
		patch("updateGroup", "groups/g1", "clients", "", `["c1"]`),
		patch("updateGroup", "groups/g1", "client_labels", `{"a":"1"}`, `{"a":"1","b":"2"}`),
		patch("updateGroup", "groups/g1", "download", "", "false"),
		patch("updateGroup", "groups/g1", "require_factor", "", "true"),
		{"removeGroup", "", "DELETE groups/g1", shown("groups/g1", "enabled")},
		{"putACL", "", `PUT acls/clients/c1 {"users":["bob"]}`, shown("acls/clients/c1", "users")},
		{
			"putACL", `PUT acls/clients/c1 {"users":["ada","bob"]}`, `PUT acls/clients/c1 {"users":["bob"]}`,
			shown("acls/clients/c1", "users"),
		},
		{"revokeAPIToken", "", "DELETE api-tokens/api-ada", row("Tokens", "api-ada", "Revoked")},
		{"revokeJoinToken", "", "DELETE join-tokens/join-n1", row("Tokens", "join-n1", "Revoked")},
		{"logout", newSession, "POST logout", hasSession},
		{"revokeSession", newSession + "\nGET sessions", "DELETE sessions/$id", hasSession},
		{
			"changePassword", "",
			`POST me/password {"old_password":"` + resttest.AdminPassword + `","new_password":"correct horse staple"}`,
			row("Users", "u-admin", "Password"),
		},
		{"addFactor", newSession, newFactor, factors},
		{"removeFactor", withFactor + "\nGET me/factors", "DELETE me/factors/$id", factors},
		{"resetFactors", withFactor + "\nAS u-root", "DELETE users/admin/factors", factors},
		{"replaceRecoveryCodes", withFactor, "POST me/recovery-codes", row("Logins", "u-admin", "RecoveryCodes")},
		patch("updateProvider", "providers/corp", "enabled", "", "false", newProvider),
		patch("updateProvider", "providers/corp", "factors", "", `["hwk"]`, newProvider),
		{"removeProvider", newProvider, "DELETE providers/corp", shown("providers/corp", "enabled")},
		patch("updateCredential", "credentials/ldap", "enabled", "", "false", newCredential),
		patch("updateCredential", "credentials/ldap", "servers", "", `["sesam-3"]`, newCredential),
		patch("updateCredential", "credentials/ldap", "user_base", "", `"ou=few,dc=x"`, newCredential),
		{"removeCredential", newCredential, "DELETE credentials/ldap", shown("credentials/ldap", "enabled")},
	}
}

func gridWithdrawals() []withdrawal {
	server := func(field, from, to, storedAs string) withdrawal {
		return patch("updateNode", "nodes/v1", field, from, to, openServer).seenBy(row("Servers", "v1", storedAs))
	}
	setting := func(name string) probe { return row("Settings", name, "Value") }
	isAdmitted := stored(func(v *fsm.View) any { return v.CheckNodeCertificate("n3", "cert-n3") == nil })
	certificates := stored(func(v *fsm.View) any { return []int{v.Certificates.Len(), v.Jobs.Len()} })

	return []withdrawal{
		server("passthrough", "", "false", "PassThrough"),
		server("accounts", `[{"group":"Operators","user":"ops","password":"s3cret"}]`, "[]", "Accounts"),
		server("entrances", `[{"listen":12401}]`, "[]", "Entrances"),
		server("enabled", "", "false", "Disabled"),
		server("cluster_mode", `"managed"`, `"standalone"`, "Mode"),
		server("drift_policy", `"adopt"`, `"repair"`, "Policy"),
		server("password", "", `"another"`, "Password"),
		server("fingerprint", "", `"`+strings.Repeat("a", 64)+`"`, "Fingerprint"),
		{"removeNode", openServer, "DELETE nodes/v1?force", stored(func(v *fsm.View) any {
			s, exists := v.Servers.Get("v1")
			return exists && (!s.Disabled || s.PassThrough)
		})},
		{
			"assignServer", openServer + "\n" + `PUT assignments/c1 {"server":"v1"}`,
			`PUT assignments/c1 {"server":""}`, row("Assignments", "cl1", "Server"),
		},
		{
			"resolveConflict", "", `POST sync/conflicts/resolve {"kind":"user","name":"ada","take":"cluster"}`,
			stored(func(v *fsm.View) any { return v.Pairings.Len() + v.Resolutions.Len() }),
		},
		{"removeNode", "", "DELETE nodes/n3?force", isAdmitted},
		{"revokeCertificate", "", "POST certificates/cert-n3/revoke", isAdmitted},
		{"createCertificate", "", `POST certificates {"node":"sesam-3"}`, certificates},
		{"rotateCertificate", "", "POST certificates/pair-1/rotate", certificates},
		{"moveClients", "", `POST moves {"client":"erp","to":"new"}`, shown("moves", "total")},
		{"assignServer", "", `PUT assignments/erp {"server":"new"}`, row("Servers", "id-new", "Routed")},
		{"releaseCertificate", "", `POST certificates/release {"node":"sesam-1"}`, row("Servers", "v1", "KeyPair")},
		{"rotateCA", "", `POST ca/rotation {"step":"rotate","force":true}`, setting(fsm.CACertificate)},
		{"rotateGossip", "", "POST cluster/gossip/rotate", setting(fsm.GossipSetting)},
		{
			"setMailServer", newMailServer, strings.Replace(newMailServer, "587", "25", 1),
			setting(fsm.MailServerSetting),
		},
		{"removeMailServer", newMailServer, "DELETE mail-server", setting(fsm.MailServerSetting)},
		patch("updateReceiver", "receivers/ops", "to", "", `["a@x.test"]`, newReceiver),
		patch("updateReceiver", "receivers/ops", "enabled", "", "false", newReceiver),
		{"removeReceiver", newReceiver, "DELETE receivers/ops", shown("receivers/ops", "enabled")},
		{"endSilence", "PUT " + silence + ` {"reason":"a test"}`, "DELETE " + silence, stored(func(v *fsm.View) any {
			return fsm.ValueOf(v.KnownAlerts.First()).Silence
		})},
	}
}

func protections() []withdrawal {
	retention := stored(func(v *fsm.View) any { return v.Tasks.First().Retention.WithDefaults() })
	mounts, isCancelled := row("Backups", "b1", "Mounts"), row("Jobs", "j1", "Cancel")

	return []withdrawal{
		patch("updateTask", "tasks/t1", "retention", `{"last":1}`, `{"daily":7}`).seenBy(retention),
		patch("updateTask", "tasks/t1", "command_user", "", `"nobody"`, `PATCH tasks/t1 {"pre":["true"]}`),
		{"updateTasks", "", `PATCH tasks {"items":[{"task":"t1","change":{"retention":{"daily":30}}}]}`, retention},
		patch("updateClient", "clients/c1", "copies", "", "2"),
		patch("updateClient", "clients/pc", "retired", "true", "false", `POST clients {"name":"pc"}`),
		patch("updateClient", "clients/c1", "placement", "", `{"spread":"site"}`),
		patch("updateClient", "clients/c1", "labels", `{"a":"1"}`, "{}", `PATCH groups/g1 {"client_labels":{"a":"1"}}`),
		{"enrollClient", `POST clients {"name":"pc"}`, "POST clients/pc/enroll {}", stored(func(v *fsm.View) any {
			c, _ := v.Clients.Named("pc")
			return c.Node != "" || len(v.EnrolmentsOf("pc")) > 0
		})},
		{
			"applyConfig", "", `POST config/apply {"yaml":"clients: [{name: c1, copies: 2}]"}`,
			shown("clients/c1", "copies"),
		},
		patch("protectBackup", "backups/b1", "pinned", "", "true"),
		patch("protectBackup", "backups/b1", "hold", "", `{"until":"2027-01-01T00:00:00Z","reason":"audit"}`),
		{"undeleteBackup", "", "POST backups/binned/undelete", shown("backups/binned", "status")},
		{"undeleteBackups", "", `POST bin/undelete {"all":true}`, shown("backups/binned", "status")},
		{"keepMount", "", newMount, mounts},
		{"endMount", newMount, "DELETE backups/b1/mounts/m1", mounts},
		{"endMounts", newMount, "DELETE backups/b1/mounts", mounts},
		{"cancelRestore", "", "POST restores/j1/cancel", isCancelled},
		{"cancelJob", "", "POST jobs/j1/cancel", isCancelled},
		{"denyApproval", "", "POST approvals/a1/deny", shown("approvals/a1", "status")},
		patch("changeSettings", "settings", "approval", "", `{"required":true}`),
		patch("changeSettings", "settings", "bin", "", `{"keep":"480h"}`),
		patch("changeSettings", "settings", "audit", "", `{"keep":"20000h"}`),
		patch("changeSettings", "settings", "maintenance", "", `{"verify_percent":100,"prune_every":"0s"}`),
		patch("changeStateCopies", "cluster/state-copies", "keep_daily", "", "90"),
	}
}
