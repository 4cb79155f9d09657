package configapi_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"bcm/api/configapi"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/machine"
	"bcm/pki/pkitest"

	diff "github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

type object = map[string]any

const secret = "Do-not-show-me-42"

// settingRoutes has, for each route that changes settings, an object to try it on, the fields that each request
// needs, and why the export leaves the object out.
var settingRoutes = map[string]struct{ path, base, notExported string }{
	"updateTask":       {path: "tasks/job"},
	"updateClient":     {path: "clients/spare"},
	"updateRepository": {path: "repositories/spare"},
	"updateSchedule":   {path: "schedules/often"},
	"updateGroup":      {path: "groups/Desk"},
	"updateReceiver":   {path: "receivers/mail?untested=true"},
	"putACL":           {path: "acls/clients/spare"},
	"changeSettings":   {path: "settings"},

	"updateUser":        {path: "users/ada", notExported: "users come from providers and imports"},
	"updateProvider":    {path: "providers/sso", notExported: "it is useless without its secret"},
	"updateCredential":  {path: "credentials/ldap", notExported: "it is useless without its secret"},
	"changeStateCopies": {path: "cluster/state-copies", notExported: "they are useless without the passphrase"},
	"updateNode":        {path: "nodes/sesam-1", notExported: "nodes have files of their own"},
	"assignServer":      {path: "assignments/c1"},
	"protectBackup":     {path: "backups/b1", notExported: "backups belong to one grid"},
	"setMailServer": {
		"mail-server?untested=true",
		`{"address":"mail.test:587","from":"a@mail.test","user":"a","password":"` + secret + `"}`,
		"it is useless without its secret",
	},
}

// exceptions has the routes and fields that are no settings, with the reasons.
var exceptions = map[string]string{
	"updateTasks":                  "it repeats updateTask",
	"keepMount":                    "it is an action",
	"silenceAlert":                 "it is an action",
	"updateClient.new_repository":  "it is an action",
	"updateClient.node":            "it is the older form of own_agent",
	"updateClient.location":        "a SEP sesam server stores it",
	"updateClient.enabled":         "a SEP sesam server stores it",
	"updateClient.allow_overlap":   "it is a confirmation",
	"updateTask.allow_overlap":     "it is a confirmation",
	"updateTask.pool":              "a SEP sesam server stores it",
	"updateUser.servers":           "the export has it, unlike the rest of a user; see TestServersInTheFile",
	"updateUser.accounts":          "it is a short form of servers",
	"updateNode.take_over":         "it is an action",
	"updateNode.enabled":           "it is an action, with audit rows of its own",
	"updateNode.accept_machine":    "it is a confirmation",
	"changeSettings.console.force": "it is a confirmation",
	"changeStateCopies.copy":       "it is an action",
	"changeStateCopies.rehearse":   "it is an action",
	"changeStateCopies.off":        "it removes the key",
	"changeStateCopies.key":        "the command line derives it from the passphrase",
	"setMailServer.index":          "only answers have it",
	"setMailServer.warnings":       "only answers have it",
}

// notExported has the single fields that the export leaves out, with the reasons.
var notExported = map[string]string{
	"updateTask.secrets":    "it is a secret",
	"updateReceiver.url":    "it is a secret",
	"updateRepository.name": "the file knows a repository by its clients",
}

// samples has values for the fields that don't take any text, number or bool: by route and field, or by field. One that
// begins with a path is a whole request.
var samples = map[string]string{
	"labels": `{"a":"b"}`, "client_labels": `{"a":"b"}`, "zone": `"Asia/Tokyo"`, "level": `"full"`, "readers": `"auto"`,
	"schedule": `"often"`, "nodes": `["backup-1"]`, "bandwidth": `[{"rate":4096}]`, "paths": `["/new"]`,
	"spread": `"site"`, "quota": "1000000000", "cron": `"@weekly"`, "calendar": `[{"at":["02:30"]}]`,
	"missed": `"skip"`, "rights": `["backups:read"]`, "claims": `["sso=a"]`,
	"clients": `["c1"]`, "users": `["ada"]`, "groups": `["Desk"]`, "to": `["b@mail.test"]`, "severity": `"critical"`,
	"alerts": `["node_offline"]`, "weekdays": `["mon"]`, "hours": `"08:00-18:00"`, "report_at": `"07:00"`,
	"email": `"b@mail.test"`, "from": `"b@mail.test"`, "security": `"tls"`, "server": `"sesam-1"`,
	"servers": `["sesam-1"]`, "mode": `"maintenance"`, "drift_policy": `"report"`,
	"entrances": `[{"listen":12000}]`, "via": `""`, "fingerprint": `"` + strings.Repeat("cd", 32) + `"`,
	"secret": `"` + secret + `"`, "password": `"` + secret + `2"`, "secrets": `{"KEY":"` + secret + `"}`,
	"accounts": `[{"group":"Operators","user":"a","password":"` + secret + `"}]`, "issuer": `"https://other.test"`,
	"max_runtime": `"5h"`, "max_age": `"5h"`, "command_timeout": `"5h"`, "pause": `"5h"`, "window": `"5m"`,
	"jitter": `"5m"`, "keep": `"2400h"`, "every": `"5h"`, "rehearse_every": `"50h"`, "prune_every": `"50h"`,
	"verify_every": `"50h"`, "drill_every": `"50h"`, "scrub_every": `"50h"`, "as": `["/old"]`,
	"drill_timeout": `"5h"`, "drill_node": `"backup-1"`, "folders": `["/releases"]`,

	"setMailServer.address":       `"other.test:587"`,
	"updateCredential.url":        `"ldaps://other.test"`,
	"changeSettings.console.urls": `["https://backup.test"]`,
	"updateCredential.type":       `/credentials/ldap {"type":"AD","domain":"ad.test"}`,
	"updateTask.source.command":   `/tasks/job {"source":{"command":["date"],"name":"out"}}`,
	"updateTask.source.name":      `/tasks/job {"source":{"command":["date"],"name":"out"}}`,
	"updateTask.source.shell":     `/tasks/job {"source":{"command":["date"],"name":"out","shell":true}}`,
	"updateReceiver.url":          `/receivers/hook?untested=true {"url":"https://hook.test/` + secret + `"}`,
	"updateUser.provider":         `/users/ada {"provider":"sso","subject":"1"}`,
	"updateUser.subject":          `/users/ada {"provider":"sso","subject":"1"}`,
	"updateProvider.credential":   `/providers/dir {"credential":"second"}`,
	"updateProvider.urls":         `/providers/dir {"urls":["ldaps://other.test"]}`,
	"updateProvider.id_field":     `/providers/dir {"id_field":"uid"}`,
	"updateNode.roles":            `/nodes/both {"roles":["backup-storage"]}`,
	"updateSchedule.paused_until": `/schedules/often {"paused":true,"paused_until":"2027-01-01T00:00:00Z"}`,
	"updateNode.cluster_mode":     `/nodes/sesam-1 {"cluster_mode":"managed","take_over":false}`,
	"updateNode.parallel":         `/nodes/storage-1 {"parallel":2}`,
	"updateNode.address":          `/nodes/sesam-1 {"address":"https://other.test:11401","password":"` + secret + `"}`,
	"updateNode.user":             `/nodes/sesam-1 {"user":"other","password":"` + secret + `"}`,
	"updateNode.trusted_ca":       `/nodes/sesam-1 {"trusted_ca":CA_PEM}`,
	"updateNode.trusted_name":     `/nodes/sesam-1 {"trusted_ca":CA_PEM,"trusted_name":"a.test"}`,
	"protectBackup.hold.until":    `/backups/b1 {"hold":{"until":"2027-01-01T00:00:00Z","reason":"audit"}}`,
	"protectBackup.hold.reason":   `/backups/b1 {"hold":{"until":"2027-01-01T00:00:00Z","reason":"audit"}}`,

	"postgres":      `/tasks/job {"source":{"postgres":"host=db"}}`,
	"slot":          `/tasks/job {"source":{"postgres":"host=db","slot":"ours"}}`,
	"log_hours":     `/tasks/job {"source":{"postgres":"host=db"},"retention":{"log_hours":36}}`,
	"disk":          `/tasks/job {"source":{"disk":"/dev/vg/a"}}`,
	"vm":            `/tasks/job {"source":{"vm":"guest"}}`,
	"track_changes": `/tasks/job {"source":{"vm":"guest","track_changes":true}}`,
}

func gridWithEverything(t *testing.T) *resttest.Env {
	env := resttest.Golden(t)
	env.Admit(t, "n-both", "both", fsm.RoleStorage, fsm.RoleBackupManager)
	request := env.Want(t, 202, "PATCH", "/v1/settings", `{"approval":{"required":false}}`)
	env.Must(t, "user:root", &machine.GrantApproval{ID: fmt.Sprint(request["id"])})
	env.Want(t, 200, "PATCH", "/v1/clients/c1", `{"address":"backup-1"}`)

	apply(t, env, configapi.ApplyInput{YAML: `
schedules: [{name: often, cron: "@hourly"}]
clients: [{name: spare}]
tasks: [{name: job, client: c1, source: {paths: [/srv]}}]
groups: [{name: Desk, rights: [data:read]}]
receivers: [{name: mail, type: email, to: [a@mail.test]}, {name: hook, type: webhook, url: "https://hook.test/a"}]`})

	for _, name := range []string{"ldap", "second"} {
		env.Want(t, 201, "POST", "/v1/credentials", `{"name":"`+name+`","type":"LDAP","url":"ldaps://dir.test"}`)
	}

	env.Want(t, 201, "POST", "/v1/providers", `{"name":"dir","credential":"ldap"}`)
	env.Want(t, 201, "POST", "/v1/providers", `{"name":"sso","issuer":"https://id.test","client_id":"bcm"}`)
	env.Want(t, 200, "PUT", "/v1/mail-server?untested=true", settingRoutes["setMailServer"].base)
	env.Want(t, 200, "PUT", "/v1/acls/clients/spare", `{"groups":["Operators"]}`)

	return env
}

// at returns the value below some keys, or nil.
func at(value any, keys ...string) any {
	for _, key := range keys {
		o, _ := value.(object)
		value = o[key]
	}
	return value
}

func decode(t *testing.T, text string) (value any) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &value); err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return value
}

// eachField calls visit with the name and the type of each field of a schema, unless it is an exception.
func eachField(document, schema any, name string, visit func(name, kind string)) {
	if ref, ok := at(schema, "$ref").(string); ok {
		schema = at(document, strings.Split(ref, "/")[1:]...)
	}

	switch fields, isStruct := at(schema, "properties").(object); {
	case exceptions[name] != "":
	case isStruct:
		for field, inner := range fields {
			eachField(document, inner, name+"."+field, visit)
		}
	default:
		visit(name, fmt.Sprint(at(schema, "type")))
	}
}

// requestFor returns a request that changes one field.
func requestFor(t *testing.T, env *resttest.Env, name, kind string) (path, body string) {
	keys := strings.Split(name, ".")
	route, field := settingRoutes[keys[0]], keys[len(keys)-1]
	sample := cmp.Or(samples[name], samples[field])
	if path, body, _ := strings.Cut(sample, " "); strings.HasPrefix(path, "/") {
		return "/v1" + path, body
	}

	present := decode(t, env.Ask(t, "GET", "/v1/"+strings.Split(route.path, "?")[0], "").Body.String())
	var value any = "other"
	switch {
	case sample != "":
		value = decode(t, sample)
	case field == "ca":
		value = string(env.Current().Setting(fsm.CACertificate))
	case kind == "boolean":
		value = at(present, keys[1:]...) != true
	case kind == "integer":
		value = 2
	case strings.Contains(kind, "array"):
		value = []string{"other"}
	}

	all := decode(t, cmp.Or(route.base, "{}")).(object)
	inner := all
	for _, key := range keys[1 : len(keys)-1] {
		inner[key] = object{}
		if key == "source" || key == "retry" { // a request replaces these as a whole
			inner[key] = at(present, key)
		}
		inner = inner[key].(object)
	}
	inner[field] = value

	return "/v1/" + route.path, resttest.JSONOf(t, all)
}

func TestEachSettingIsAuditedAndExported(t *testing.T) {
	data, err := os.ReadFile("../client/openapi.json")
	if err != nil {
		t.Fatal(err)
	}

	document := decode(t, string(data))
	for _, methods := range at(document, "paths").(object) {
		for _, method := range []string{"patch", "put"} {
			id, ok := at(methods, method, "operationId").(string)
			if !ok {
				continue
			}

			schema := at(methods, method, "requestBody", "content", "application/json", "schema")
			eachField(document, schema, id, func(name, kind string) {
				t.Run(name, func(t *testing.T) {
					t.Parallel()
					checkSetting(t, strings.ToUpper(method), name, kind)
				})
			})
		}
	}
}

func checkSetting(t *testing.T, method, name, kind string) {
	route, field, _ := strings.Cut(name, ".")
	env := gridWithEverything(t)
	before, index := export(t, env), env.Current().Index

	path, body := requestFor(t, env, name, kind)
	ca := pkitest.Authority(t, nil, "company", env.Clock().AddDate(1, 0, 0))
	env.Want(t, 200, method, path, strings.Replace(body, "CA_PEM", fmt.Sprintf("%q", ca.PEM), 1))

	trail, after := "", export(t, env)
	for e := range env.Current().Events.Since(index) {
		trail += e.Detail + "\n"
	}

	if strings.HasPrefix(field, "retention.") {
		field = "retention"
	}
	if !regexp.MustCompile(`\b` + field + `: [^;]+ → `).MatchString(trail) {
		t.Errorf("got the audit rows %q, want the old and the new %s; see package spec", trail, field)
	}
	if strings.Contains(trail+after, secret) {
		t.Errorf("got the secret in the audit rows %q, or in the export", trail)
	}

	reason := settingRoutes[route].notExported + notExported[name]
	if exported := after != before; exported != (reason == "") {
		t.Errorf("got exported=%v, with the exception %q", exported, reason)
	}

	if reason == "" && field != "name" { // a new name makes a new object
		other := gridWithEverything(t)
		apply(t, other, configapi.ApplyInput{YAML: after})
		wantEqualGrids(t, other, env)
	}
}

// wantEqualGrids compares all that the API shows of the exported objects, apart from ids and times.
func wantEqualGrids(t *testing.T, got, want *resttest.Env) {
	t.Helper()
	ids := cmpopts.IgnoreMapEntries(func(key string, _ any) bool {
		// The jitter in next_at comes from the id.
		return slices.Contains(strings.Fields("id object_id index created_at updated_at seen_at next_at"), key)
	})
	byName := cmpopts.SortSlices(func(a, b any) bool {
		return fmt.Sprint(at(a, "name"), at(a, "object"), a) < fmt.Sprint(at(b, "name"), at(b, "object"), b)
	})

	for _, noun := range strings.Fields("schedules clients repositories tasks groups acls receivers settings") {
		read := func(env *resttest.Env) any { return env.Want(t, 200, "GET", "/v1/"+noun, "") }
		if text := diff.Diff(read(want), read(got), ids, byName); text != "" {
			t.Errorf("the %s differ (-want +got):\n%s", noun, text)
		}
	}
}
