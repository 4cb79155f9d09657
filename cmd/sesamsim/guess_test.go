package main

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"bcm/internal/test/sesamsim"
)

const (
	adminAPI    = controlPath + "api/"
	day         = 24 * time.Hour
	startMail   = `[{"taskName":"mail","mediaPoolName":"DISK","backupLevel":"FULL"}]`
	disableMail = `backups/updateTask {"backupTask":{"name":"mail","client":"mail-1","exec":false}}`
	newTask     = adminAPI + `backups/createTask {"name":"new","client":"db-1"}`
	denial      = `{"id":2,"type":"GROUP","permissions":{"deny":"f---"}}`
)

// send posts a request of the form "PATH BODY". Without a body, it uses GET.
func (env *testEnv) send(request string) response {
	env.Helper()
	if path, body, ok := strings.Cut(request, " "); ok {
		return env.post(path, body)
	}
	return env.get(request)
}

// prepare sends requests that must succeed.
func (env *testEnv) prepare(requests ...string) {
	env.Helper()
	for _, request := range requests {
		env.send(request).json()
	}
}

// guessCase has requests whose last answer shows whether a guess holds.
type guessCase struct {
	flag         string
	requests     []string // a duration advances the clock, and "otto" logs in as that operator
	holds, wrong string   // parts of "STATUS BODY"
}

func guessCases() []guessCase {
	listOfDB := `acls/create {"origin":"Clients","object":"2","value":[` + denial
	startNew := `backups/start [{"taskName":"new","mediaPoolName":"DISK","backupLevel":"FULL"}]`
	findNew := `backups/find {"task":"new"}`
	withRole := func(role, request string) []string {
		group := fmt.Sprintf(`groups/create {"name":"G","rolesList":[%q]}`, role)
		return []string{group, `users/update {"name":"otto","groups":["G"]}`, "otto", request}
	}

	return []guessCase{
		{"users", []string{"users"}, "ada", "404 "},
		{"cluster-mode", []string{"/bcm-ext/v1/cluster-mode"}, "standalone", "404 "},
		{"guessed-calls", []string{`backupgroups/create {"name":"G"}`}, "200 ", "404 "},
		{"guessed-calls", []string{"backups/findTasks"}, "mail", "200 []"},
		{"result-names", []string{"backups"}, `"savesetId"`, `"fdiType":"F","isBackup":1`},
		{"store-names", []string{"datastores"}, `"free"`, `"capacity":1024,"filled":300,"highWaterMark":973`},
		{"group-name", []string{"backupgroups/DAILY/tasks"}, "groupName", `"exec":true,"id"`},
		{"plain-schedules", []string{"schedules"}, `"absFlag":false`, `"absFlag":true`},
		{"result-filters", []string{`backups/find {"sesamDate":["2020-01-01"]}`}, "200 []", "mail"},
		{"only-backups", []string{newTask, startNew, "1m", `backups/find {"subtaskFlag":"1"}`}, "200 []", "new"},
		{"keep-savesets", []string{newTask, startNew, "backups/new/deleteTask {}", findNew}, "new", "200 []"},
		{"keep-savesets", []string{"clients/delete 2"}, "object.in.use", "200 2"},
		{"keep-savesets", []string{
			`backups/create {"task":"new","savesetId":"F","startTime":1}`,
			`backups/create {"task":"new","backupLevel":"INCR","startTime":2}`, "backups/delete F", findNew,
		}, "INCR", "200 []"},
		{"keep-expired", []string{newTask, startNew, "721h", findNew}, "new", "200 []"},
		{"write-exec", []string{disableMail}, `"exec":false`, `"exec":true`},
		{"write-deny", []string{listOfDB + "]}", "otto", "clients/2"}, "200 null", "db-1"},
		{"denial-wins", []string{
			listOfDB + `,{"id":3,"type":"USER","permissions":{"allow":"f---"}}]}`, "otto", "clients/2",
		}, "200 null", "db-1"},
		{"separate-task-lists", []string{listOfDB + "]}", "otto", "backups/tasks/db-dump"}, "200 ", "404 "},
		{"lenient-starts", []string{
			disableMail, "backups/start " + startMail,
		}, "200 ", "is disabled"},
		{"lenient-starts", []string{
			newTask, `backups/start [{"taskName":"new","mediaPoolName":"DISK","backupLevel":"I"}]`,
		}, "200 ", "needs a successful FULL"},
		{"start-answer", []string{"backups/start " + startMail}, "savesetId", "200 null"},
		{"open-hosts", []string{
			`clients/create {"name":"erp"}`, `backups/createTask {"name":"new","client":"erp"}`,
			startNew, "1m", findNew,
		}, "SUCCESSFUL", "erp does not admit"},
		{"usual-errors", []string{"clients/77"}, "200 null", `500 {"error":"object.not.found.id"`},
		{"usual-errors", []string{`clients/create {"name":"db-1"}`}, "409 ", `500 {"error":"duplicate.entry"`},
		{"usual-ids", []string{"groups/0"}, "SUPERUSER", "BACKUP"},
		{"guessed-members", []string{`schedules/create {"name":"S","pBase":"HOURLY"}`}, `"HOURLY"`, "P_HOURLY"},
		{"guessed-members", []string{"clients/2"}, "macAddress", `},"mtime"`},
		{"guessed-members", []string{
			`backupevents/create {"object":"mail","scheduleName":"WEEKLY-FULL","suppress":true}`,
		}, "suppress", `"WEEKLY-FULL","usercomment"`},
		{"known-roles", withRole("All", `groups/create {"name":"H"}`), "403 ", "200 "},
		{"known-roles", withRole("ReadOnly", "clients"), "db-1", "200 []"},
		{"hidden-secrets", []string{`credentials/create {"type":"AD","secret":"hush"}`}, `"secret":null`, "hush"},
		{"keep-sessions", []string{
			`auth/login {"username":"ada","secret":"Ada-Lovelace-1"}`,
			controlPath + "reload {}", controlPath + "status",
		}, `"sessions":1`, `"sessions":0`},
	}
}

// answer returns the status and body of the last request.
func (c guessCase) answer(env *testEnv) string {
	last := len(c.requests) - 1
	for _, request := range c.requests[:last] {
		switch pause, err := time.ParseDuration(request); {
		case err == nil:
			env.clock.advance(pause)
		case request == "otto":
			env = env.as(basic("otto", "Otto-Lilienthal-1"))
		default:
			env.prepare(request)
		}
	}

	a := env.send(c.requests[last])
	return fmt.Sprint(a.status, " ", a.text)
}

func TestBothSidesOfEachGuess(t *testing.T) {
	tested := map[string]bool{"spare-certificate": true} // by TestUnusableCertificate
	for _, c := range guessCases() {
		tested[c.flag] = true
		for value, want := range map[string][2]string{"true": {c.holds, c.wrong}, "false": {c.wrong, c.holds}} {
			got := c.answer(newTestEnv(t, "--demo", "--"+c.flag+"="+value))
			if !strings.Contains(got, want[0]) || strings.Contains(got, want[1]) {
				t.Errorf("--%s=%s: got %.600s, want %s and not %s", c.flag, value, got, want[0], want[1])
			}
		}
	}

	for _, guess := range new(sesamsim.Guesses).Flags() {
		if !tested[guess.Name] {
			t.Errorf("--%s has no case", guess.Name)
		}
	}
}

func TestFlagsOverrideStrict(t *testing.T) {
	o := defaults(t, "--users", "--strict")
	if o.guesses != (sesamsim.Guesses{Users: true}) || !o.httpsOnly {
		t.Errorf("got %+v and https-only %v, want only Users and https-only", o.guesses, o.httpsOnly)
	}
}

func TestStrictAcceptsTheRequestsOfPublicClients(t *testing.T) {
	env := newTestEnv(t, "--strict", "--demo")
	env.prepare(
		`clients/create {"name":"erp","location":{"id":3},"accessmode":"SMSSH"}`,
		`backups/createTask {"name":"erp-all","client":"erp","source":"/"}`,
		`backupevents/create {"object":"erp-all","scheduleName":"WEEKLY-FULL","fdiType":{"value":"F"}}`,
		`commands/create {"name":"c"}`, `commandevents/create {"name":"e","commandName":"c","clientId":0}`,
		`groups/create {"name":"G","rolesList":["ReadOnly"]}`, `externalgroups/create {"externalId":"x"}`,
		`datastores/create {"name":"S","typeId":"Path"}`, `mediapools/create {"name":"P","driveGroupId":"1"}`,
		`mediapools/deleteByEntity {"name":"P"}`,
		controlPath+`hosts/admit {"client":"erp"}`,
		`backups/start [{"taskName":"erp-all","mediaPoolName":"DISK","backupLevel":"FULL"}]`,
	)

	env.clock.advance(time.Minute)
	env.get("backups/tasks/erp-all").wantMembers(`{"resultsSts":"0"}`)
	env.get("locations/77").wantJSON("null")
}

func TestHistoryOnAStrictServer(t *testing.T) {
	env := newTestEnv(t, "--strict", "--demo")
	env.post("backups/create", `{"task":"mail","savesetId":"A","state":"ERROR","backupLevel":"DIFF","dataSize":7}`).
		wantMembers(`{"saveset":"A","state":"2","fdiType":"D","dataSize":7,"client":"mail-1","subtaskFlag":"0"}`)
	env.post("backups/create", `{"task":"mail","saveset":"B","fdiType":"I","copyFrom":"A"}`).
		wantMembers(`{"saveset":"B","state":"0","fdiType":"I"}`)
	env.post(adminAPI+"backups/updateTask", `{"name":"mail","exec":false}`).
		wantMembers(`{"exec":false,"resultsSts":"2"}`)
	env.post("datastores/update", `{"name":"STORE-1","total":2147483648,"used":1610612736}`).
		wantMembers(`{"capacity":2,"filled":1.5}`)
}
