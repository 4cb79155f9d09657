package api_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"bcm/api/rest"
	"bcm/api/resttest"
	"bcm/fsm/command"
)

// goldenRequest is a request whose response is compared with a golden file.
type goldenRequest struct {
	id           string // operation id
	method, path string
	body         string
}

// goldenRequests returns requests that are sent in this order to a populated env, at least one
// for each operation.
func goldenRequests() []goldenRequest {
	return slices.Concat(peopleRequests(), gridRequests(), serverRequests(), backupRequests(), watchRequests(),
		reportRequests(), loginRequests(), moveRequests(),
		[]goldenRequest{{"rejectBackup", "POST", "/v1/backups/b1/reject", ""}}) // last, since the others read b1
}

func moveRequests() []goldenRequest {
	return []goldenRequest{
		{"moveClients", "POST", "/v1/moves", `{"from":"old","to":"new"}`},
		{"listMoves", "GET", "/v1/moves?server=old", ""},
	}
}

// loginRequests has those that need no real provider and no session.
func loginRequests() []goldenRequest {
	return []goldenRequest{
		{"getLoginMethods", "GET", "/v1/login/methods", ""},
		{"listSessions", "GET", "/v1/sessions", ""},
		{"listFactors", "GET", "/v1/me/factors", ""},
		{"resetFactors", "DELETE", "/v1/users/bob/factors", ""},
		{"createProvider", "POST", "/v1/providers", `{"name":"corp","issuer":"https://id.test","client_id":"bcm"}`},
		{"updateProvider", "PATCH", "/v1/providers/corp", `{"groups_claim":"roles"}`},
		{"getProvider", "GET", "/v1/providers/corp", ""},
		{"listProviders", "GET", "/v1/providers", ""},
		{"removeProvider", "DELETE", "/v1/providers/corp", ""},
	}
}

func peopleRequests() []goldenRequest {
	return []goldenRequest{
		{"login", "POST", "/v1/login", `{"name":"admin","password":"` + resttest.AdminPassword + `"}`},
		{"getMe", "GET", "/v1/me", ""},
		{"listUsers", "GET", "/v1/users", ""},
		{
			"createUser",
			"POST",
			"/v1/users",
			`{"name":"eve","full_name":"Eve","password":"correct horse battery","groups":["Helpdesk"]}`,
		},
		{"getUser", "GET", "/v1/users/ada", ""},
		{"updateUser", "PATCH", "/v1/users/bob", `{"enabled":true,"groups":["Operators","Auditors"]}`},
		{"removeUser", "DELETE", "/v1/users/eve", ""},
		{
			"changePassword",
			"POST",
			"/v1/me/password",
			`{"old_password":"` + resttest.AdminPassword + `","new_password":"correct horse battery"}`,
		},
		{"listGroups", "GET", "/v1/groups?predefined=false", ""},
		{
			"createGroup",
			"POST",
			"/v1/groups",
			`{"name":"Night shift","rights":["backups:read","backups:run"],"rank":20}`,
		},
		{"getGroup", "GET", "/v1/groups/Helpdesk", ""},
		{
			"updateGroup",
			"PATCH",
			"/v1/groups/Night%20shift",
			`{"description":"They keep it going","external":["CN=Night,DC=x"]}`,
		},
		{"putACL", "PUT", "/v1/acls/clients/c1", `{"users":["bob"],"groups":["Operators"]}`},
		{"getACL", "GET", "/v1/acls/clients/cl1", ""},
		{"listACLs", "GET", "/v1/acls?kind=clients", ""},
		{"removeACL", "DELETE", "/v1/acls/clients/c1", ""},
		{"removeGroup", "DELETE", "/v1/groups/Night%20shift", ""},
		{
			"createJoinToken",
			"POST",
			"/v1/join-tokens",
			`{"roles":["backup-storage"],"ttl":"30m","uses":3,"name":"rack 7"}`,
		},
		{"listJoinTokens", "GET", "/v1/join-tokens", ""},
		{"revokeJoinToken", "DELETE", "/v1/join-tokens/join-n1", ""},
		{"createAPIToken", "POST", "/v1/api-tokens", `{"name":"prometheus","user":"ada","ttl":"720h"}`},
		{"listAPITokens", "GET", "/v1/api-tokens?user=ada", ""},
		{"revokeAPIToken", "DELETE", "/v1/api-tokens/api-ada", ""},
		{"listCertificates", "GET", "/v1/certificates?node=backup-1", ""},
		{"getCertificate", "GET", "/v1/certificates/cert-n2", ""},
		{"revokeCertificate", "POST", "/v1/certificates/cert-n2/revoke", ""},
		{"getCA", "GET", "/v1/ca", ""},
	}
}

func gridRequests() []goldenRequest {
	return []goldenRequest{
		{"listNodes", "GET", "/v1/nodes?role=backup-manager", ""},
		{"getNode", "GET", "/v1/nodes/backup-1", ""},
		{"updateNode", "PATCH", "/v1/nodes/storage-1", `{"mode":"maintenance","site":"fra2","labels":{"rack":"8"}}`},
		{"getNodeSpace", "GET", "/v1/nodes/n2/space", ""},
		{"reclaimNode", "POST", "/v1/nodes/n2/reclaim", `{}`},
		{"drainNode", "POST", "/v1/nodes/backup-1/drain", ""},
		{"getNodeImpact", "GET", "/v1/nodes/storage-1/impact", ""},
		{"listNodeEvents", "GET", "/v1/nodes/backup-1/events?limit=3", ""},
		{"removeNode", "DELETE", "/v1/nodes/n3?force", ""},
		{"listClients", "GET", "/v1/clients", ""},
		{
			"createClient",
			"POST",
			"/v1/clients",
			`{"name":"c2","address":"","labels":{"os":"linux"},"quota":1000000,"copies":2,` +
				`"placement":{"storages":{"sites":["fra1"]},"spread":"site"}}`,
		},
		{"getClient", "GET", "/v1/clients/c1", ""},
		{"updateClient", "PATCH", "/v1/clients/c2", `{"name":"c3","copies":3,"placement":{"spread":"label:rack"}}`},
		{"removeClient", "DELETE", "/v1/clients/c3", ""},
		{
			"enrollClient",
			"POST",
			"/v1/clients/web-1/enroll",
			`{"ttl":"2h","copies":2,"task":{"paths":["/srv"],"schedule":"nightly"}}`,
		},
		{"listTasks", "GET", "/v1/tasks?client=c1", ""},
		{
			"createTask",
			"POST",
			"/v1/tasks",
			`{"name":"dump","client":"c1","source":{"command":["pg_dump","db"],` +
				`"name":"db.sql"},"level":"full"}`,
		},
		{"getTask", "GET", "/v1/tasks/files", ""},
		{"updateTask", "PATCH", "/v1/tasks/dump", `{"enabled":false,"schedule":"nightly","nodes":["backup-1"]}`},
		{"previewRetention", "POST", "/v1/tasks/files/retention/preview", `{"retention":{"last":1}}`},
		{"removeTask", "DELETE", "/v1/tasks/dump", ""},
		{"listSchedules", "GET", "/v1/schedules", ""},
		{"createSchedule", "POST", "/v1/schedules", `{"name":"hourly","cron":"@hourly","missed":"skip"}`},
		{"getSchedule", "GET", "/v1/schedules/nightly", ""},
		{"updateSchedule", "PATCH", "/v1/schedules/hourly", `{"cron":"15 * * * *","zone":"Asia/Tokyo"}`},
		{"nextSlots", "GET", "/v1/schedules/nightly/next?count=2", ""},
		{
			"previewSchedule",
			"POST",
			"/v1/schedules/preview?count=3",
			`{"name":"","calendar":[{"weekdays":["sun"],"nth":1,"at":["02:30"]}],` +
				`"zone":"Europe/Berlin","window":"4h"}`,
		},
		{"removeSchedule", "DELETE", "/v1/schedules/hourly", ""},
		{"listRepositories", "GET", "/v1/repositories", ""},
		{"getRepository", "GET", "/v1/repositories/r1", ""},
		{"updateRepository", "PATCH", "/v1/repositories/c1", `{"quota":5000000}`},
		{"verifyRepository", "POST", "/v1/repositories/c1/verify", `{"percent":0}`},
		{"scrubRepository", "POST", "/v1/repositories/c1/scrub", ""},
		{"copyRepository", "POST", "/v1/repositories/c1/copy", ""},
		{"repairRepository", "POST", "/v1/repositories/c1/repair", ""},
		{"listSnapshots", "GET", "/v1/repositories/c1/snapshots?as_of=2026-02-01T12:00:00Z", ""},
		{"listSnapshotFiles", "GET", "/v1/repositories/c1/snapshots/snap-1/files", ""},
		{
			"restoreRepository",
			"POST",
			"/v1/repositories/c1/restore",
			`{"snapshot":"snap-0","as_of":"2026-02-01T12:00:00Z","node":"backup-1","target":"/srv/restore"}`,
		},
		{"getLayout", "GET", "/v1/backups/b1/layout", ""},
		{"keepMount", "PUT", "/v1/backups/b1/mounts/m1", ""},
		{"endMount", "DELETE", "/v1/backups/b1/mounts/m1", ""},
		{"listAssignments", "GET", "/v1/assignments?node=backup-1", ""},
		{"explainAssignment", "POST", "/v1/assignments/explain", `{"client":"c1"}`},
	}
}

func serverRequests() []goldenRequest {
	return []goldenRequest{
		{
			"addNode",
			"POST",
			"/v1/nodes",
			`{"name":"sesam-2","roles":["sesam-server"],"address":"https://sesam-2:11401",` +
				`"user":"bcm","password":"s3cret","fingerprint":"` +
				resttest.Fingerprint + `"}`,
		},
		{"checkServer", "POST", "/v1/nodes/sesam-1/check", `{}`},
		{"probeServer", "POST", "/v1/nodes/probe", `{"address":"https://sesam-2:11401"}`},
		{"listNodeObjects", "GET", "/v1/nodes/sesam-1/objects?kind=user", ""},
		{"startTask", "POST", "/v1/nodes/sesam-1/start", `{"task":"nightly"}`},
		{"listSync", "GET", "/v1/sync", ""},
		{"listConflicts", "GET", "/v1/sync/conflicts", ""},
		{"resolveConflict", "POST", "/v1/sync/conflicts/resolve", `{"kind":"user","name":"ada","take":"cluster"}`},
		{
			"setMailServer",
			"PUT",
			"/v1/mail-server?untested=true",
			`{"address":"mail:587","from":"bcm@example.org","user":"bcm","password":"s3cret"}`,
		},
		{"getMailServer", "GET", "/v1/mail-server", ""},
		{
			"createReceiver",
			"POST",
			"/v1/receivers",
			`{"name":"ops","type":"email","to":["ops@example.org"],"hours":"08:00-18:00",` +
				`"weekdays":["mon"],"report_at":"07:00","zone":"Europe/Berlin"}`,
		},
		{"listReceivers", "GET", "/v1/receivers", ""},
		{"getReceiver", "GET", "/v1/receivers/ops", ""},
		{"updateReceiver", "PATCH", "/v1/receivers/ops", `{"severity":"critical","alerts":["backup_failed"]}`},
		{"testReceiver", "POST", "/v1/receivers/ops/test", ""},
		{"listNotifications", "GET", "/v1/notifications?receiver=ops", ""},
		{"removeReceiver", "DELETE", "/v1/receivers/ops", ""},
		{"removeMailServer", "DELETE", "/v1/mail-server", ""},
		{"silenceAlert", "PUT", "/v1/alerts/single_manager:cluster:grid/silence", `{"reason":"a test grid"}`},
		{"endSilence", "DELETE", "/v1/alerts/single_manager:cluster:grid/silence", ""},
		{
			"createCredential",
			"POST",
			"/v1/credentials",
			`{"name":"ldap","type":"LDAP","url":"ldaps://ldap:636","user_base":"ou=people,` +
				`dc=x","manager":"cn=bcm,dc=x","secret":"s3cret","rank":1,"servers":["sesam-1"]}`,
		},
		{"listCredentials", "GET", "/v1/credentials?type=LDAP", ""},
		{"getCredential", "GET", "/v1/credentials/ldap", ""},
		{
			"updateCredential",
			"PATCH",
			"/v1/credentials/ldap",
			`{"type":"AD","domain":"x.org","secret":"other","servers":["*"]}`,
		},
		{"removeCredential", "DELETE", "/v1/credentials/ldap", ""},
		{"listServers", "GET", "/v1/servers", ""},
		{"getServer", "GET", "/v1/servers/sesam-1", ""},
		{"getSyncDiff", "GET", "/v1/sync/sesam-1/diff", ""},
		{"releaseCertificate", "POST", "/v1/certificates/release", `{"node":"sesam-3"}`},
		{"createCertificate", "POST", "/v1/certificates", `{"node":"sesam-3","hosts":["backup.example.org"]}`},
		{"rotateCertificate", "POST", "/v1/certificates/pair-1/rotate", ""},
		{"runSync", "POST", "/v1/sync", `{"nodes":["sesam-1"],"dry_run":true}`},
	}
}

func reportRequests() []goldenRequest {
	month := "?month=2026-01"

	return []goldenRequest{
		{"getHistory", "GET", "/v1/history?days=2&client=c1", ""},
		{"listUpcoming", "GET", "/v1/upcoming", ""},
		{"getReport", "GET", "/v1/report" + month, ""},
		{"getReportPage", "GET", "/v1/report/html" + month, ""},
		{"getReportTable", "GET", "/v1/report/csv" + month, ""},
		{"updateTasks", "PATCH", "/v1/tasks", `{"items":[{"task":"files","change":{"priority":2}}]}`},
		{"applyConfig", "POST", "/v1/config/apply", `{"yaml":"clients: [{name: web-9, copies: 2}]","dry_run":true}`},
		{"exportConfig", "GET", "/v1/config", ""},
	}
}

func backupRequests() []goldenRequest {
	return []goldenRequest{
		{"listBackups", "GET", "/v1/backups", ""},
		{"createBackup", "POST", "/v1/backups", `{"client":"c1","source":{"paths":["/etc"]}}`},
		{"getBackup", "GET", "/v1/backups/b2", ""},
		{"listFiles", "GET", "/v1/backups/b1/files?path=/", ""},
		{"listDeletedFiles", "GET", "/v1/backups/b1/files/deleted", ""},
		{"diffBackup", "GET", "/v1/backups/b1/diff", ""},
		{"getFile", "GET", "/v1/backups/b1/files/content?path=/a.txt", ""},
		{"findFiles", "GET", "/v1/clients/c1/files?name=txt&limit=2", ""},
		{"findFilesAnywhere", "GET", "/v1/files?name=txt&limit=2", ""},
		{"getFileHistory", "GET", "/v1/clients/c1/history?path=/a.txt", ""},
		{
			"restoreBackup",
			"POST",
			"/v1/backups/b1/restore",
			`{"path":"/","node":"backup-1","target":"/srv/restore","overwrite":"never"}`,
		},
		{"listJobs", "GET", "/v1/jobs?kind=restore&repository=c1", ""},
		{"getJob", "GET", "/v1/jobs/j2", ""},
		{"cancelJob", "POST", "/v1/jobs/j2/cancel", ""},
		{"listRestores", "GET", "/v1/restores", ""},
		{"getRestore", "GET", "/v1/restores/j1", ""},
		{"cancelRestore", "POST", "/v1/restores/j1/cancel", ""},
		{"undoRestore", "POST", "/v1/restores/j1/undo", `{"dry_run":true}`},
		{"verifyBackup", "POST", "/v1/backups/b1/verify", ""},
		{"listVerifications", "GET", "/v1/verifications", ""},
		{"getVerification", "GET", "/v1/verifications/j2", ""},
		{"cancelVerification", "POST", "/v1/verifications/j2/cancel", ""},
		{"cancelBackup", "POST", "/v1/backups/b2/cancel", ""},
		{"rerunBackup", "POST", "/v1/backups/b3/rerun", ""},
		{"drillBackup", "POST", "/v1/backups/b1/drill", `{"files":5}`},
		{"listDrills", "GET", "/v1/drills", ""},
		{"getDrill", "GET", "/v1/drills/j3", ""},
		{"cancelDrill", "POST", "/v1/drills/j3/cancel", ""},
		{"listApprovals", "GET", "/v1/approvals", ""},
		{"getApproval", "GET", "/v1/approvals/a1", ""},
		{"grantApproval", "POST", "/v1/approvals/a1/grant", ""},
		{"denyApproval", "POST", "/v1/approvals/a2/deny", ""},
		{"acceptBackup", "POST", "/v1/backups/b1/accept", ""},
		{
			"protectBackup",
			"PATCH",
			"/v1/backups/b1",
			`{"pinned":true,"hold":{"until":"2027-01-01T00:00:00Z","reason":"audit"}}`,
		},
		{"deleteBackup", "DELETE", "/v1/backups/b3", ""},
		{"undeleteBackup", "POST", "/v1/backups/binned/undelete", ""},
		{"undeleteBackups", "POST", "/v1/bin/undelete", `{"all":true}`},
		{"emptyBin", "POST", "/v1/bin/empty", `{"all":true}`},
		{"getBalance", "GET", "/v1/balance", ""},
		{"startBalance", "POST", "/v1/balance", ""},
	}
}

func watchRequests() []goldenRequest {
	return []goldenRequest{
		{"getCluster", "GET", "/v1/cluster", ""},
		{"transferLeadership", "POST", "/v1/cluster/transfer-leadership", ""},
		{"removeMember", "DELETE", "/v1/cluster/members/manager-1", ""},
		{"previewSnapshot", "POST", "/v1/cluster/snapshot/preview", "bytes"},
		{"restoreSnapshot", "POST", "/v1/cluster/snapshot", "bytes"},
		{"getSettings", "GET", "/v1/settings", ""},
		{"changeSettings", "PATCH", "/v1/settings", `{"maintenance":{"prune_every":"12h","verify_percent":10}}`},
		{"getLeader", "GET", "/v1/status/leader", ""},
		{"getPeers", "GET", "/v1/status/peers", ""},
		{"listEvents", "GET", "/v1/events?action=user.create", ""},
		{"listAlerts", "GET", "/v1/alerts", ""},
		{"listAlertTypes", "GET", "/v1/alert-types", ""},
		{"listProtection", "GET", "/v1/protection", ""},
		{"getBackupLog", "GET", "/v1/backups/b1/log", ""},
		{"explainAccess", "GET", "/v1/access/explain?user=ada&right=users:write", ""},
		{"verifyEvents", "GET", "/v1/events/verify", ""},
		{"getAuditReach", "GET", "/v1/events/reach", ""},
		{"getEvent", "GET", "/v1/events/0000000000000001-0000", ""},
		{"getStats", "GET", "/v1/stats", ""},
		{"getInstallScript", "GET", "/v1/install", ""},
		{"getProgram", "GET", "/v1/program", ""},
		{"livez", "GET", "/livez", ""},
		{"readyz", "GET", "/readyz?verbose", ""},
		{"assignServer", "PUT", "/v1/assignments/c1", `{"server":"sesam-1"}`},
		// Add new requests at the end, so that the indexes in the other golden files don't change.
		{"getGossip", "GET", "/v1/cluster/gossip", ""},
		{"rotateGossip", "POST", "/v1/cluster/gossip/rotate", ""},
		{"listBackupWarnings", "GET", "/v1/backups/b1/warnings?limit=1", ""},
		{"getJobLog", "GET", "/v1/jobs/j2/log?all", ""},
		{"listJobWarnings", "GET", "/v1/jobs/j2/warnings", ""},
		{"listNodeFiles", "GET", "/v1/nodes/backup-1/files?path=/srv", ""},
		{"listClientFolder", "GET", "/v1/clients/c1/folder?path=/srv", ""},
		{"getBackupDivision", "GET", "/v1/backups/b1/division", ""},
		{"getJobDivision", "GET", "/v1/jobs/j2/division", ""},
		{"listBuckets", "GET", "/v1/buckets", ""},
		{"listBucketCosts", "GET", "/v1/bucket-costs", ""},
		{"getClock", "GET", "/v1/cluster/clock", ""},
		{"confirmClock", "POST", "/v1/cluster/clock/confirm", ""},
		{"freeNodeSpace", "POST", "/v1/nodes/n2/space/free", ""},
	}
}

// elsewhereTested lists operations without a golden file. Other tests cover them.
func elsewhereTested() []string {
	return []string{"logout", "join", "saveSnapshot", "saveRecoveryKit", "getStateCopies", "changeStateCopies",
		"endMounts",
		"getArchive", "stream", "followLog", "getProfile", "metrics", "openapi", "docs",
		"proxyNode", "passThrough", "passClient", "getBucket", "removeBucket", "acknowledgeTampering",
		"listUnknownRepositories", "adoptRepository", "removeRepository", "extendRepository",
		"finishLogin", "beginProviderLogin", "finishProviderLogin", "createLoginTicket", "revokeSession", "offerFactor",
		"addFactor", "removeFactor", "replaceRecoveryCodes", "testProvider", "syncProvider", "getCARotation",
		"rotateCA"}
}

// TestGolden compares the response of each operation with its golden file, so that changes of
// the public API are noticed.
func TestGolden(t *testing.T) {
	env := resttest.Golden(t)
	covered := make(map[string]bool)
	n := newNamer()

	for _, id := range elsewhereTested() {
		covered[id] = true
	}

	for _, q := range goldenRequests() {
		covered[q.id] = true
		var headers []string
		q.prepare(t, env)
		if strings.HasPrefix(q.path, "/v1/cluster/snapshot") {
			headers = []string{"Content-Type", rest.BinaryType}
		}

		got := n.settle(transcript(q, env.Ask(t, q.method, q.path, q.body, headers...)))
		path := filepath.Join("testdata", "golden", q.id+".txt")
		if *update {
			if err := os.WriteFile(path, got, 0o644); err != nil {
				t.Fatal(err)
			}
		}

		want, err := os.ReadFile(path)
		if err != nil {
			t.Error(err)
		} else if !bytes.Equal(got, want) {
			t.Errorf(
				"%s: the response differs from the golden file (to update it: "+
					"go test ./api -update)\n--- want\n%s--- got\n%s",
				q.id, want, got)
		}
	}

	for _, r := range env.API.Routes {
		if !covered[r.ID] {
			t.Errorf("operation %s (%s %s) has no golden file", r.ID, r.Method, r.Path)
		}
	}
}

// transcript returns a request and its response as text.
func transcript(q goldenRequest, rec *httptest.ResponseRecorder) []byte {
	var out bytes.Buffer
	fmt.Fprintf(&out, "%s %s\n", q.method, q.path)
	if q.body != "" {
		fmt.Fprintf(&out, "%s\n", q.body)
	}

	fmt.Fprintf(&out, "\n%d\n", rec.Code)
	for _, name := range []string{"Content-Type", "Location", "ETag", "Bcm-Index", "Bcm-Leader", "Bcm-Last-Contact",
		"Bcm-Served-By", "Set-Cookie", "Content-Disposition", "Retry-After"} {
		if v := rec.Header().Get(name); v != "" {
			fmt.Fprintf(&out, "%s: %s\n", name, v)
		}
	}

	out.WriteByte('\n')
	body := rec.Body.Bytes()
	var pretty bytes.Buffer
	if strings.Contains(rec.Header().Get("Content-Type"), "json") && json.Indent(&pretty, body, "", "  ") == nil {
		body = pretty.Bytes()
	}

	out.Write(bytes.TrimSpace(body))
	out.WriteByte('\n')
	return out.Bytes()
}

// namer replaces random values in responses by names that are the same in each run.
type namer struct {
	random *regexp.Regexp
	names  map[string]string
}

func newNamer() *namer {
	return &namer{
		regexp.MustCompile(`-----BEGIN [A-Z ]+-----[^-]*-----END [A-Z ` +
			`]+-----(\\n)?|\b[a-z2-7]{52}\b|_[a-z2-7]{52}\b|\b[a-z2-7]{26}\b|\b[0-9a-f]{64}\b|\b[0-9a-f]{32}\b`),
		make(map[string]string),
	}
}

// scriptHash changes with each edit of the script for new machines.
var scriptHash = regexp.MustCompile(`[0-9a-f]{64}  \$f`)

func (n *namer) settle(text []byte) []byte {
	text = scriptHash.ReplaceAllLiteral(text, []byte("HASH  $f"))
	return n.random.ReplaceAllFunc(text, func(found []byte) []byte {
		name, ok := n.names[string(found)]
		if !ok {
			name = fmt.Sprintf("random-%d", len(n.names)+1)
			n.names[string(found)] = name
		}

		return []byte(name)
	})
}

// prepare creates what a request needs and no earlier one leaves.
func (q goldenRequest) prepare(t *testing.T, env *resttest.Env) {
	switch q.id {
	case "moveClients":
		withTwoServers(t, env)
	case "undeleteBackup":
		env.AddToBin(t, "binned")
	case "undeleteBackups", "emptyBin":
		env.Must(t, "plan:retain", &command.DeleteBackup{ID: "binned"})
	}
}
