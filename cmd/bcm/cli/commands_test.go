package cli_test

import (
	"slices"
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
)

const credentialRow = `{"id":"cr1","name":"ldap","type":"LDAP","url":"ldaps://l","domain":"","user_base":"","base":"","manager":"","rank":0,
	"enabled":true,"servers":["*"],"has_secret":true,"waiting":["sesam-1"]}`

// verbs are command lines with the API's response, the expected request and the expected
// output.
var verbs = []struct {
	args     string // | stands for a space within an argument
	on       string
	status   int
	body     string
	requests string
	out      string
}{
	{"node mode backup-1 maintenance", "PATCH /v1/nodes/backup-1", 200, clitest.NodeRow,
		`PATCH /v1/nodes/backup-1 {"mode":"maintenance"}`, "node backup-1 is now in mode maintenance\n"},
	{"node limit storage-1 8", "PATCH /v1/nodes/storage-1", 200, clitest.NodeRow,
		`PATCH /v1/nodes/storage-1 {"parallel":8}`, "node storage-1 now takes 8 backups\n"},
	{
		args:   "node entrances sesam-1 --passthrough --port 18401 --port 11000:11000 --sni sesam-1.example.org",
		on:     "PATCH /v1/nodes/sesam-1",
		status: 200,
		body:   clitest.NodeRow,
		requests: `PATCH /v1/nodes/sesam-1 {"entrances":[{"listen":18401},{"listen":11000,` +
			`"to":11000}],"passthrough":true,"sni":"sesam-1.example.org"}`,
		out: "entrances of sesam-1 are changed; see the settings for clients with: bcm node show sesam-1\n",
	},
	{
		"node entrances sesam-1 --port= --sni=",
		"PATCH /v1/nodes/sesam-1",
		200,
		clitest.NodeRow,
		`PATCH /v1/nodes/sesam-1 {"entrances":[],"sni":""}`,
		"entrances of sesam-1 are changed; see the settings for clients with: bcm node show sesam-1\n",
	},
	{
		args:     "node entrances sesam-1 --port 18401",
		on:       "PATCH /v1/nodes/sesam-1",
		status:   200,
		body:     `{"id":"s1","server":{"entrances":[{"listen":18401}],"passthrough":false}}`,
		requests: `PATCH /v1/nodes/sesam-1 {"entrances":[{"listen":18401}]}`,
		out: "entrances of sesam-1 are changed, but closed; " +
			"open them with: bcm node entrances sesam-1 --passthrough\n",
	},
	{
		args:   "job list",
		on:     "GET /v1/jobs",
		status: 200,
		body: `{"items":[{"id":"j1","kind":"sync","server":"sesam-1","status":"queued",` +
			`"by":"plan:sync"}],"total":1}`,
		requests: `GET /v1/jobs?limit=100`,
		out: "ID  KIND  OBJECT   BACKUP  STATUS  NODE  REQUESTED  BY         SIZE\n" +
			"j1  sync  sesam-1  -       queued  -     never      plan:sync     -\n",
	},
	{
		args:     "node start sesam-1 mail --level full --wait=false",
		on:       "POST /v1/nodes/sesam-1/start",
		status:   202,
		body:     `{"id":"j1","status":"queued"}`,
		requests: `POST /v1/nodes/sesam-1/start {"level":"full","task":"mail"}`,
		out:      "launch j1 is queued\n",
	},
	{"client assign web-1 sesam-2", "PUT /v1/assignments/web-1", 200, clitest.AssignmentRow,
		`PUT /v1/assignments/web-1 {"server":"sesam-2"}`, "requests of client web-1 go to sesam-2\n"},
	{
		"client assign web-1 --none",
		"PUT /v1/assignments/web-1",
		200,
		clitest.AssignmentRow,
		`PUT /v1/assignments/web-1 {"server":""}`,
		"requests of client web-1 go to the server that has a client of this name\n",
	},
	{
		"node drain backup-1",
		"POST /v1/nodes/backup-1/drain",
		200,
		clitest.NodeRow,
		`POST /v1/nodes/backup-1/drain`,
		"node backup-1 is draining; to reactivate it: bcm node mode backup-1 active\n",
	},
	{
		args:     "node drain backup-1 -q",
		on:       "POST /v1/nodes/backup-1/drain",
		status:   200,
		body:     clitest.NodeRow,
		requests: `POST /v1/nodes/backup-1/drain`,
		out:      "n1\n",
	},
	{
		"node reclaim s9 --repository r -y",
		"POST /v1/nodes/s9/reclaim",
		200,
		`{"repositories":["r"]}`,
		`POST /v1/nodes/s9/reclaim {"repository":"r"}`,
		"s9 will delete its old copies of r; see when: bcm node show s9\n",
	},
	{"node remove backup-1 --yes", "DELETE /v1/nodes/backup-1", 204, "",
		`DELETE /v1/nodes/backup-1`, "node backup-1 is removed\n"},
	{"node remove backup-1 -y --json", "DELETE /v1/nodes/backup-1", 204, "", `DELETE /v1/nodes/backup-1`, "{}\n"},

	{
		args:   "user create ada -g Operators -g Backup|users --password-file - --email a@b",
		on:     "POST /v1/users",
		status: 201,
		body:   clitest.UserRow,
		requests: `POST /v1/users {"email":"a@b","enabled":true,"groups":["Operators","Backup ` +
			`users"],"name":"ada","password":"secret word"}`,
		out: "user ada is created\n",
	},
	{"user create ada --disabled --password-file - -q", "POST /v1/users", 201, clitest.UserRow,
		`POST /v1/users {"enabled":false,"groups":[],"name":"ada","password":"secret word"}`, "u1\n"},
	{"user update ada --full-name Ada|L --group Auditors", "PATCH /v1/users/ada", 200, clitest.UserRow,
		`PATCH /v1/users/ada {"full_name":"Ada L","groups":["Auditors"]}`, "user ada is changed\n"},
	{"user update ada --password-file -", "PATCH /v1/users/ada", 200, clitest.UserRow,
		`PATCH /v1/users/ada {"password":"secret word"}`, "user ada is changed\n"},
	{
		args:     "user explain ada backups:run --object tasks/web",
		on:       "GET /v1/access/explain",
		status:   200,
		body:     `{"allowed":true,"text":"ada has it"}`,
		requests: `GET /v1/access/explain?object=tasks%2Fweb&right=backups%3Arun&user=ada`,
		out:      "ada has it\n",
	},
	{
		args:     "backup log b1",
		on:       "GET /v1/backups/b1/log",
		status:   200,
		body:     `{"items":[{"at":"2026-03-01T11:00:00Z","level":"warning","text":"/a: gone"}],"total":1}`,
		requests: `GET /v1/backups/b1/log?all=true`,
		out:      "2026-03-01T11:00:00Z  warning  /a: gone\n",
	},
	{
		args:     "job log r1",
		on:       "GET /v1/jobs/r1/log",
		status:   200,
		body:     `{"items":[{"at":"2026-03-01T11:00:00Z","level":"warning","text":"/a: no room"}],"total":1}`,
		requests: `GET /v1/jobs/r1/log?all=true`,
		out:      "2026-03-01T11:00:00Z  warning  /a: no room\n",
	},
	{
		args:     "user enable ada",
		on:       "PATCH /v1/users/ada",
		status:   200,
		body:     clitest.UserRow,
		requests: `PATCH /v1/users/ada {"enabled":true}`,
		out:      "user ada is enabled\n",
	},
	{
		args:     "user disable ada",
		on:       "PATCH /v1/users/ada",
		status:   200,
		body:     clitest.UserRow,
		requests: `PATCH /v1/users/ada {"enabled":false}`,
		out:      "user ada is disabled\n",
	},
	{"user remove ada -y", "DELETE /v1/users/ada", 204, "", `DELETE /v1/users/ada`, "user ada is removed\n"},

	{
		"group create Night --right backups:read,backups:run --rank 30",
		"POST /v1/groups",
		201,
		clitest.GroupRow,
		`POST /v1/groups {"name":"Night","rank":30,"rights":["backups:read","backups:run"]}`,
		"group Night is created\n",
	},
	{"group update Night --name Late --description x", "PATCH /v1/groups/Night", 200, clitest.GroupRow,
		`PATCH /v1/groups/Night {"description":"x","name":"Late"}`, "group Night is changed\n"},
	{
		args:     "group update Operators --external CN=Ops,DC=x --external ops",
		on:       "PATCH /v1/groups/Operators",
		status:   200,
		body:     clitest.GroupRow,
		requests: `PATCH /v1/groups/Operators {"external":["CN=Ops,DC=x","ops"]}`,
		out:      "group Operators is changed\n",
	},
	{"group update Operators --external=", "PATCH /v1/groups/Operators", 200, clitest.GroupRow,
		`PATCH /v1/groups/Operators {"external":[]}`, "group Operators is changed\n"},
	{
		args:   "receiver create ops --email ops@example.org --severity critical --report-at 07:00",
		on:     "POST /v1/receivers",
		status: 201,
		body:   `{"id":"r1","name":"ops"}`,
		requests: `POST /v1/receivers {"name":"ops","report_at":"07:00","severity":"critical",` +
			`"to":["ops@example.org"],"type":"email"}`,
		out: "receiver ops is created\n",
	},
	{
		args:     "receiver create hook --webhook https://hooks/x --untested",
		on:       "POST /v1/receivers",
		status:   201,
		body:     `{"id":"r1","name":"hook","key":"whsec_x"}`,
		requests: `POST /v1/receivers?untested=true {"name":"hook","type":"webhook","url":"https://hooks/x"}`,
		out:      "receiver hook is created; check its messages with the key whsec_x, which is shown only once\n",
	},
	{
		args:     "receiver update ops --hours 08:00-18:00 --weekday mon",
		on:       "PATCH /v1/receivers/ops",
		status:   200,
		body:     `{"id":"r1","name":"ops"}`,
		requests: `PATCH /v1/receivers/ops {"hours":"08:00-18:00","weekdays":["mon"]}`,
		out:      "receiver ops is changed\n",
	},
	{
		args:     "receiver test ops",
		on:       "POST /v1/receivers/ops/test",
		status:   204,
		body:     "",
		requests: `POST /v1/receivers/ops/test`,
		out:      "a test message is sent to ops\n",
	},
	{
		args:     "receiver remove ops -y",
		on:       "DELETE /v1/receivers/ops",
		status:   204,
		body:     "",
		requests: `DELETE /v1/receivers/ops`,
		out:      "receiver ops is removed\n",
	},
	{
		args:   "notification list",
		on:     "GET /v1/notifications",
		status: 200,
		body: `{"items":[{"id":"n1","status":"queued","receiver":"ops","subject":"s",` +
			`"error":"no answer"}],"total":1}`,
		requests: `GET /v1/notifications?limit=100`,
		out:      "CREATED  STATUS  RECEIVER  SUBJECT  ERROR\nnever    queued  ops       s        no answer\n",
	},
	{
		args:   "mail-server set mail:587 --from bcm@example.org --user bcm --password-file -",
		on:     "PUT /v1/mail-server",
		status: 200,
		body:   `{"address":"mail:587"}`,
		requests: `PUT /v1/mail-server {"address":"mail:587","from":"bcm@example.org",` +
			`"password":"secret word","security":"starttls","user":"bcm"}`,
		out: "e-mails are sent through mail:587\n",
	},
	{"mail-server remove", "DELETE /v1/mail-server", 204, "", `DELETE /v1/mail-server`, "the mail server is removed\n"},
	{
		args:   "credential create ldap --url ldaps://l --server * --secret-file - --manager cn=bcm,dc=x",
		on:     "POST /v1/credentials",
		status: 201,
		body:   credentialRow,
		requests: `POST /v1/credentials {"manager":"cn=bcm,dc=x","name":"ldap","secret":"secret ` +
			`word","servers":["*"],"type":"LDAP","url":"ldaps://l"}`,
		out: "credential ldap is created\n",
	},
	{
		args:     "credential update ldap --type AD --domain x.org --server= --enabled=false",
		on:       "PATCH /v1/credentials/ldap",
		status:   200,
		body:     credentialRow,
		requests: `PATCH /v1/credentials/ldap {"domain":"x.org","enabled":false,"servers":[],"type":"AD"}`,
		out:      "credential ldap is changed\n",
	},
	{
		args:     "credential remove ldap -y",
		on:       "DELETE /v1/credentials/ldap",
		status:   204,
		body:     "",
		requests: `DELETE /v1/credentials/ldap`,
		out:      "credential ldap is removed\n",
	},
	{
		args:     "sync resolve user ada --take sesam-1",
		on:       "POST /v1/sync/conflicts/resolve",
		status:   200,
		body:     `{"kind":"user","name":"ada","taken":"sesam-1","left":0}`,
		requests: `POST /v1/sync/conflicts/resolve {"kind":"user","name":"ada","take":"sesam-1"}`,
		out:      "user ada now has the version of sesam-1\n",
	},
	{
		args:     "sync conflicts",
		on:       "GET /v1/sync/conflicts",
		status:   200,
		body:     `{"items":[],"total":0}`,
		requests: `GET /v1/sync/conflicts`,
		out:      "there are no conflicts\n",
	},
	{"group remove Night|shift -y", "DELETE /v1/groups/Night%20shift", 204, "",
		`DELETE /v1/groups/Night%20shift`, "group Night shift is removed\n"},

	{
		"client add web-1 --address a --label tier=front,x=y --quota 2GiB",
		"POST /v1/clients",
		201,
		clitest.ClientRow,
		`POST /v1/clients {"address":"a","labels":{"tier":"front","x":"y"},"name":"web-1","quota":2147483648}`,
		"client web-1 is added\n",
	},
	{"client add web-2 --repository web-1", "POST /v1/clients", 201, clitest.ClientRow,
		`POST /v1/clients {"name":"web-2","repository":"web-1"}`, "client web-2 is added\n"},
	{"client update web-1 --parallel 2", "PATCH /v1/clients/web-1", 200, clitest.ClientRow,
		`PATCH /v1/clients/web-1 {"parallel":2}`, "client web-1 is changed\n"},
	{"client update web-1 --label=", "PATCH /v1/clients/web-1", 200, clitest.ClientRow,
		`PATCH /v1/clients/web-1 {"labels":{}}`, "client web-1 is changed\n"},
	{
		args:   "client add web-3 --copies 2 --spread site --storage-site fra,ber --manager-label os=linux",
		on:     "POST /v1/clients",
		status: 201,
		body:   clitest.ClientRow,
		requests: `POST /v1/clients {"copies":2,"name":"web-3",` +
			`"placement":{"managers":{"labels":{"os":"linux"}},"spread":"site","storages":{"sites":["fra","ber"]}}}`,
		out: "client web-3 is added\n",
	},
	{"client update web-1 --storage-site=", "PATCH /v1/clients/web-1", 200, clitest.ClientRow,
		`PATCH /v1/clients/web-1 {"placement":{"storages":{"sites":[]}}}`, "client web-1 is changed\n"},
	{
		args:     "client remove web-1 -y",
		on:       "DELETE /v1/clients/web-1",
		status:   204,
		body:     "",
		requests: `DELETE /v1/clients/web-1`,
		out:      "client web-1 is removed\n",
	},

	{
		args: "task add t --client c --path /srv --path /etc --exclude *.tmp --keep-daily 7 " +
			"--schedule nightly --node n",
		on:     "POST /v1/tasks",
		status: 201,
		body:   clitest.TaskRow,
		requests: `POST /v1/tasks {"client":"c","enabled":true,"name":"t","nodes":["n"],` +
			`"retention":{"daily":7},"schedule":"nightly","source":{"paths":["/srv","/etc"],"exclude":["*.tmp"]}}`,
		out: "task t is added\n",
	},
	{
		args:   "task add t --client c --command pg_dump --command db --file db.sql --level full --disabled",
		on:     "POST /v1/tasks",
		status: 201,
		body:   clitest.TaskRow,
		requests: `POST /v1/tasks {"client":"c","enabled":false,"level":"full","name":"t",` +
			`"source":{"command":["pg_dump","db"],"name":"db.sql"}}`,
		out: "task t is added\n",
	},
	{"task update t --shell pg_dump;date --file db.gz", "PATCH /v1/tasks/t", 200, clitest.TaskRow,
		`PATCH /v1/tasks/t {"source":{"command":["pg_dump;date"],"name":"db.gz","shell":true}}`, "task t is changed\n"},
	{
		args:   "task update t --command-user postgres --secret BCM_TOKEN --secret-file PGPASSWORD=- --no-secret OLD",
		on:     "PATCH /v1/tasks/t",
		status: 200,
		body:   clitest.TaskRow,
		requests: `PATCH /v1/tasks/t {"command_user":"postgres",` +
			`"secrets":{"BCM_TOKEN":"bcmt_test","OLD":"","PGPASSWORD":"secret word"}}`,
		out: "task t is changed\n",
	},
	{
		args:     "task update t --schedule=",
		on:       "PATCH /v1/tasks/t",
		status:   200,
		body:     clitest.TaskRow,
		requests: `PATCH /v1/tasks/t {"schedule":""}`,
		out:      "task t is changed\n",
	},
	{
		args:     "task enable t",
		on:       "PATCH /v1/tasks/t",
		status:   200,
		body:     clitest.TaskRow,
		requests: `PATCH /v1/tasks/t {"enabled":true}`,
		out:      "task t is enabled\n",
	},
	{
		args:     "task disable t",
		on:       "PATCH /v1/tasks/t",
		status:   200,
		body:     clitest.TaskRow,
		requests: `PATCH /v1/tasks/t {"enabled":false}`,
		out:      "task t is disabled\n",
	},
	{"task run t", "POST /v1/backups", 201, clitest.LiveRow,
		`POST /v1/backups {"task":"t"}`, "backup b2 is running; watch it with: bcm backup watch b2\n"},
	{"task remove t -y", "DELETE /v1/tasks/t", 204, "", `DELETE /v1/tasks/t`, "task t is removed\n"},

	{
		args:     "schedule add nightly --cron 30|2|*|*|* --zone Europe/Berlin --missed skip",
		on:       "POST /v1/schedules",
		status:   201,
		body:     clitest.ScheduleRow,
		requests: `POST /v1/schedules {"cron":"30 2 * * *","missed":"skip","name":"nightly","zone":"Europe/Berlin"}`,
		out:      "schedule nightly is added\n",
	},
	{"schedule update nightly --enabled=false", "PATCH /v1/schedules/nightly", 200, clitest.ScheduleRow,
		`PATCH /v1/schedules/nightly {"enabled":false}`, "schedule nightly is changed\n"},
	{
		args: "schedule add m --on first|sun|02:30 --on last|day|23:00 --on " +
			"mon,fri|18:00|22:00 --on daily|01:00 --on day|15|03:00 --window 4h --jitter 15m",
		on:     "POST /v1/schedules",
		status: 201,
		body:   clitest.ScheduleRow,
		requests: `POST /v1/schedules {"calendar":[{"weekdays":["sun"],"nth":1,"at":["02:30"]},` +
			`{"day":-1,"at":["23:00"]},{"weekdays":["mon","fri"],"at":["18:00","22:00"]},` +
			`{"at":["01:00"]},{"day":15,"at":["03:00"]}],"jitter":"15m","name":"m","window":"4h"}`,
		out: "schedule m is added\n",
	},
	{
		args:     "schedule pause nightly",
		on:       "PATCH /v1/schedules/nightly",
		status:   200,
		body:     clitest.ScheduleRow,
		requests: `PATCH /v1/schedules/nightly {"paused":true}`,
		out:      "schedule nightly is paused\n",
	},
	{
		args:     "schedule resume nightly",
		on:       "PATCH /v1/schedules/nightly",
		status:   200,
		body:     clitest.ScheduleRow,
		requests: `PATCH /v1/schedules/nightly {"paused":false}`,
		out:      "schedule nightly is resumed\n",
	},
	{
		args: "task update t --priority 5 --max-runtime 6h --retry 3 --retry-pause 5m --pre " +
			"sh --pre prepare --post=",
		on:     "PATCH /v1/tasks/t",
		status: 200,
		body:   clitest.TaskRow,
		requests: `PATCH /v1/tasks/t {"max_runtime":"6h","post":[],"pre":["sh","prepare"],` +
			`"priority":5,"retry":{"attempts":3,"pause":"5m"}}`,
		out: "task t is changed\n",
	},
	{
		args:   "task update t --limit 10MiB|08:00-18:00|Europe/Berlin --limit 100MB --label a=b",
		on:     "PATCH /v1/tasks/t",
		status: 200,
		body:   clitest.TaskRow,
		requests: `PATCH /v1/tasks/t {"bandwidth":[{"rate":10485760,"from":"08:00","to":"18:00",` +
			`"zone":"Europe/Berlin"},{"rate":100000000}],"labels":{"a":"b"}}`,
		out: "task t is changed\n",
	},
	{"repository verify web-1 --percent 0 --wait=false -q", "POST /v1/repositories/web-1/verify", 202, clitest.LiveRow,
		`POST /v1/repositories/web-1/verify {"percent":0}`, "b2\n"},
	{
		args:     "backup rerun b1",
		on:       "POST /v1/backups/b1/rerun",
		status:   201,
		body:     clitest.LiveRow,
		requests: `POST /v1/backups/b1/rerun`,
		out:      "backup b1 is repeated as backup b2\n",
	},
	{
		args:     "schedule remove nightly -y",
		on:       "DELETE /v1/schedules/nightly",
		status:   204,
		body:     "",
		requests: `DELETE /v1/schedules/nightly`,
		out:      "schedule nightly is removed\n",
	},

	{
		args:     "backup run t --level full -q",
		on:       "POST /v1/backups",
		status:   201,
		body:     clitest.LiveRow,
		requests: `POST /v1/backups {"level":"full","task":"t"}`,
		out:      "b2\n",
	},
	{
		"backup run --client c --path /srv",
		"POST /v1/backups",
		201,
		clitest.LiveRow,
		`POST /v1/backups {"client":"c","source":{"paths":["/srv"]}}`,
		"backup b2 is running; watch it with: bcm backup watch b2\n",
	},
	{
		args:     "backup cancel b2",
		on:       "POST /v1/backups/b2/cancel",
		status:   200,
		body:     clitest.LiveRow,
		requests: `POST /v1/backups/b2/cancel`,
		out:      "backup b2 is being cancelled\n",
	},
	{"backup remove b1 -y", "DELETE /v1/backups/b1", 204, "", `DELETE /v1/backups/b1`, "backup b1 is removed\n"},
	{
		args:     "backup restore b1 --node n --target /t --wait=false",
		on:       "POST /v1/backups/b1/restore",
		status:   202,
		body:     `{"id":"j1","status":"queued"}`,
		requests: `POST /v1/backups/b1/restore {"node":"n","path":"/","target":"/t"}`,
		out:      "restore j1 is queued\n",
	},
	{"backup verify b1 --percent 5 --wait=false", "POST /v1/backups/b1/verify", 202, `{"id":"j2","status":"queued"}`,
		`POST /v1/backups/b1/verify {"percent":5}`, "verification j2 is queued\n"},

	{
		args:     "backup pin b1",
		on:       "PATCH /v1/backups/b1",
		status:   200,
		body:     clitest.DoneRow,
		requests: `PATCH /v1/backups/b1 {"pinned":true}`,
		out:      "backup b1 is pinned\n",
	},
	{
		args:     "backup unpin b1",
		on:       "PATCH /v1/backups/b1",
		status:   200,
		body:     clitest.DoneRow,
		requests: `PATCH /v1/backups/b1 {"pinned":false}`,
		out:      "backup b1 is no longer pinned\n",
	},
	{
		"backup hold b1 --until 2d --reason audit",
		"PATCH /v1/backups/b1",
		200,
		clitest.DoneRow,
		`PATCH /v1/backups/b1 {"hold":{"reason":"audit","until":"2026-03-03T12:00:00Z"}}`,
		"backup b1 is on hold until 2026-03-03T12:00:00Z\n",
	},
	{
		args:     "backup release b1",
		on:       "PATCH /v1/backups/b1",
		status:   200,
		body:     clitest.DoneRow,
		requests: `PATCH /v1/backups/b1 {"hold":{}}`,
		out:      "backup b1 is no longer on hold\n",
	},
	{"task retention t --keep-last 1", "POST /v1/tasks/t/retention/preview", 200,
		`{"retention":{"last":1},"zone":"UTC","kept":1,"gone":1,"items":[
			{"backup":"b2","started_at":"2026-03-01T11:00:00Z","bytes":2048,"keep":true,"reasons":["last 1 of 1"]},
			{"backup":"b1","started_at":"2026-02-28T11:00:00Z","bytes":0,"keep":false,"reasons":[]}]}`,
		`POST /v1/tasks/t/retention/preview {"retention":{"last":1}}`, previewed},
	{
		"settings set --drill-every 1d --drill-files 5 --approval-required",
		"PATCH /v1/settings",
		200,
		settingsRow,
		`PATCH /v1/settings {"approval":{"required":true},"maintenance":{"drill_every":"24h0m0s","drill_files":5}}`,
		settingsShown,
	},
	{
		args:     "settings set --renew-percent 10",
		on:       "PATCH /v1/settings",
		status:   200,
		body:     settingsRow,
		requests: `PATCH /v1/settings {"renewal":{"percent":10}}`,
		out:      settingsShown,
	},
	{"cert issue sesam-1 --host a --host b --wait=false", "POST /v1/certificates", 201, clitest.HTTPSCertRow,
		`POST /v1/certificates {"hosts":["a","b"],"node":"sesam-1"}`, "certificate p1 is being installed on sesam-1\n"},
	{
		args:     "cert rotate p0 --wait=false -q",
		on:       "POST /v1/certificates/p0/rotate",
		status:   201,
		body:     clitest.HTTPSCertRow,
		requests: `POST /v1/certificates/p0/rotate`,
		out:      "p1\n",
	},
	{
		args:     "settings set --audit-keep 90d",
		on:       "PATCH /v1/settings",
		status:   200,
		body:     settingsRow,
		requests: `PATCH /v1/settings {"audit":{"keep":"2160h0m0s"}}`,
		out:      settingsShown,
	},
	{"settings show", "GET /v1/settings", 200, settingsRow, `GET /v1/settings`, settingsShown},
	{"repository update r --quota 1GiB --name s", "PATCH /v1/repositories/r", 200, `{"id":"r"}`,
		`PATCH /v1/repositories/r {"name":"s","quota":1073741824}`, "repository r is changed\n"},
	{
		args:     "repository scrub r --storage s1 --wait=false",
		on:       "POST /v1/repositories/r/scrub",
		status:   202,
		body:     `{"id":"j3","status":"queued"}`,
		requests: `POST /v1/repositories/r/scrub {"storage":"s1"}`,
		out:      "scrub j3 is queued\n",
	},
	{
		args:     "repository copy r --to s2 --from s1 --trim --wait=false",
		on:       "POST /v1/repositories/r/copy",
		status:   202,
		body:     `{"id":"j4","status":"queued"}`,
		requests: `POST /v1/repositories/r/copy {"from":"s1","to":"s2","trim":true}`,
		out:      "copy j4 is queued\n",
	},
	{
		args:   "repository restore r snap --owners name --node n --target /t --wait=false",
		on:     "POST /v1/repositories/r/restore",
		status: 202,
		body:   `{"id":"j5","status":"queued"}`,
		requests: `POST /v1/repositories/r/restore {"node":"n","owners":"name","path":"/",` +
			`"snapshot":"snap","target":"/t"}`,
		out: "restore j5 is queued\n",
	},
	{
		args: "repository restore r snap --as-of 2026-01-31T18:00:00Z --storage s2 --node n " +
			"--target /t --wait=false",
		on:     "POST /v1/repositories/r/restore",
		status: 202,
		body:   `{"id":"j5","status":"queued"}`,
		requests: `POST /v1/repositories/r/restore {"as_of":"2026-01-31T18:00:00Z","node":"n",` +
			`"path":"/","snapshot":"snap","storage":"s2","target":"/t"}`,
		out: "restore j5 is queued\n",
	},
	{"repository snapshots r --as-of 2026-01-31T18:00:00Z", "GET /v1/repositories/r/snapshots", 200,
		`{"items":[{"id":"snap","client":"c","task":"t","backup":"b0","known":false,` +
			`"started_at":"2026-01-31T02:00:00Z","ended_at":"2026-01-31T02:05:00Z","files":3,"bytes":2048}],"total":1}`,
		`GET /v1/repositories/r/snapshots?as_of=2026-01-31T18%3A00%3A00Z`,
		"SNAPSHOT  CLIENT  TASK  STARTED                         FILES      SIZE  BACKUP\n" +
			"snap      c       t     2026-01-31T02:00:00Z (29d ago)      3  2.00 KiB  b0 (unknown to the cluster)\n"},
	{
		args:     "job cancel j3",
		on:       "POST /v1/jobs/j3/cancel",
		status:   200,
		body:     `{"id":"j3","status":"running"}`,
		requests: `POST /v1/jobs/j3/cancel`,
		out:      "job j3 is being cancelled\n",
	},

	{
		"token create --roles backup-manager,backup-storage --uses 3 --ttl 2h",
		"POST /v1/join-tokens",
		201,
		`{"id":"k","token":"bcm1-a-x","command":"bcm agent --join ` +
			`bcm1-a-x,h:7443","expires_at":"2026-03-01T14:00:00Z"}`,
		`POST /v1/join-tokens {"roles":["backup-manager","backup-storage"],"ttl":"2h0m0s","uses":3}`,
		"bcm agent --join bcm1-a-x,h:7443\n",
	},
	{"token create --roles backup-manager -q", "POST /v1/join-tokens", 201,
		`{"id":"k","token":"bcm1-a-x","command":"c","expires_at":"2026-03-01T14:00:00Z"}`,
		`POST /v1/join-tokens {"roles":["backup-manager"],"ttl":"1h0m0s","uses":1}`, "bcm1-a-x\n"},
	{
		args:     "token create --api --name report --ttl 90d",
		on:       "POST /v1/api-tokens",
		status:   201,
		body:     `{"id":"k","token":"bcmt_x","expires_at":null}`,
		requests: `POST /v1/api-tokens {"name":"report","ttl":"2160h0m0s"}`,
		out:      "bcmt_x\n",
	},
	{
		args:   "client enroll web-1 --path /etc --path /srv --schedule hourly --keep-daily 7 --copies 2",
		on:     "POST /v1/clients/web-1/enroll",
		status: 201,
		body: `{"id":"k","token":"bcm1-a-x","command":"c","service_command":"bcm agent ` +
			`--service --join bcm1-a-x,h:7443","expires_at":"2026-03-01T13:00:00Z"}`,
		requests: `POST /v1/clients/web-1/enroll {"copies":2,"task":{"paths":["/etc","/srv"],` +
			`"retention":{"daily":7},"schedule":"hourly"},"ttl":"1h0m0s"}`,
		out: "bcm agent --service --join bcm1-a-x,h:7443\n",
	},
	{
		args:     "client enroll web-1 --no-task -q",
		on:       "POST /v1/clients/web-1/enroll",
		status:   201,
		body:     `{"id":"k","token":"bcm1-a-x","expires_at":"2026-03-01T13:00:00Z"}`,
		requests: `POST /v1/clients/web-1/enroll {"no_task":true,"ttl":"1h0m0s"}`,
		out:      "bcm1-a-x\n",
	},
	{
		args:     "client update web-1 --no-agent",
		on:       "PATCH /v1/clients/web-1",
		status:   200,
		body:     `{"id":"k"}`,
		requests: `PATCH /v1/clients/web-1 {"node":""}`,
		out:      "client web-1 is changed\n",
	},
	{"token revoke k1 -y", "DELETE /v1/join-tokens/k1", 204, "", `DELETE /v1/join-tokens/k1`, "token k1 is revoked\n"},
	{
		args:     "token revoke k2 --api -y",
		on:       "DELETE /v1/api-tokens/k2",
		status:   204,
		body:     "",
		requests: `DELETE /v1/api-tokens/k2`,
		out:      "token k2 is revoked\n",
	},

	{
		args:     "cert revoke 0a1b -y",
		on:       "POST /v1/certificates/0a1b/revoke",
		status:   200,
		body:     clitest.CertRow,
		requests: `POST /v1/certificates/0a1b/revoke`,
		out:      "certificate 0a1b is revoked\n",
	},
	{"operator raft remove-peer m3 -y", "DELETE /v1/cluster/members/m3", 204, "",
		`DELETE /v1/cluster/members/m3`, "manager m3 is no longer a member\n"},
	{"operator raft transfer-leadership m2", "POST /v1/cluster/transfer-leadership", 204, "",
		`POST /v1/cluster/transfer-leadership {"to":"m2"}`, "manager m2 is now the leader\n"},
	{"operator raft transfer-leadership", "POST /v1/cluster/transfer-leadership", 204, "",
		`POST /v1/cluster/transfer-leadership {}`, "another manager is now the leader\n"},
	{
		args:     "operator gossip keys",
		on:       "GET /v1/cluster/gossip",
		status:   200,
		body:     `{"cluster":"c1","key":"c2VjcmV0","changing":false,"version":0}`,
		requests: `GET /v1/cluster/gossip`,
		out:      "c1 c2VjcmV0\n",
	},
	{
		args:     "operator gossip rotate",
		on:       "POST /v1/cluster/gossip/rotate",
		status:   200,
		body:     `{"cluster":"c1","key":"c2VjcmV0","changing":true,"version":1}`,
		requests: `POST /v1/cluster/gossip/rotate`,
		out:      "the gossip key is being rotated\n",
	},
	{
		args:     "audit verify",
		on:       "GET /v1/events/verify",
		status:   200,
		body:     `{"intact":true,"events":12345,"broken":null}`,
		requests: `GET /v1/events/verify`,
		out:      "12,345 events, all intact\n",
	},
}

const settingsRow = `{"maintenance":{"prune_every":"24h0m0s","verify_every":"168h0m0s","verify_percent":5,"drill_every":"24h0m0s","drill_files":5,
		"scrub_every":"0s"},"approval":{"required":true},"renewal":{"percent":10},"audit":{"keep":"9600h0m0s"}}`

const settingsShown = `Prune repositories            every 24h0m0s
Verify repositories           every 168h0m0s
Data read per verification    5 %
Restore drills                every 24h0m0s
Files per restore drill       5
Scrub storages                never
Destructive changes           need approval
Certificates renewed at once  10 % of the servers
Audit trail of users          kept for 400 days
`

const previewed = `BACKUP  STARTED                             SIZE  KEPT  REASONS
b2      2026-03-01T11:00:00Z (1h ago)   2.00 KiB  yes   last 1 of 1
b1      2026-02-28T11:00:00Z (25h ago)         -  no    -
retention 1 last, time zone UTC: 1 kept, 1 to delete
`

// Each command sends the right request and prints the result.
func TestCommands(t *testing.T) {
	for _, c := range verbs {
		t.Run(c.args, func(t *testing.T) {
			w := clitest.New(t).On(c.on, c.status, c.body)
			w.Stdin = "secret word\n"
			got := w.Run(clitest.Words(c.args)...)
			if got.Code != 0 || got.Out != c.out {
				t.Errorf("code %d, wrote %q, wanted %q; said %q", got.Code, got.Out, c.out, got.Err)
			}
			if !slices.Contains(w.Requests, c.requests) {
				t.Errorf("asked  %s\nwanted %s", strings.Join(w.Requests, "\n       "), c.requests)
			}
		})
	}
}

func TestShow(t *testing.T) {
	for _, c := range []struct{ args, path, body string }{
		{"node show backup-1", "/v1/nodes/backup-1", clitest.NodeRow},
		{"user show ada", "/v1/users/ada", clitest.UserRow},
		{"group show Operators", "/v1/groups/Operators", clitest.GroupRow},
		{"credential show ldap", "/v1/credentials/ldap", credentialRow},
		{"client show web-1", "/v1/clients/web-1", clitest.ClientRow},
		{"task show web-data", "/v1/tasks/web-data", clitest.TaskRow},
		{"schedule show nightly", "/v1/schedules/nightly", clitest.ScheduleRow},
		{"backup show b1", "/v1/backups/b1", clitest.DoneRow},
		{"backup show b2", "/v1/backups/b2", clitest.LiveRow},
		{"backup show b3", "/v1/backups/b3", clitest.BadRow},
		{"cert show 0a1b", "/v1/certificates/0a1b", clitest.CertRow},
		{
			args: "whoami",
			path: "/v1/me",
			body: `{"user":` + clitest.UserRow + `,"groups":["Operators"],"rights":["self","backups:run"],"rank":60}`,
		},
	} {
		t.Run(c.args, func(t *testing.T) {
			w := clitest.New(t).On("GET "+c.path, 200, c.body)
			got := w.Run(clitest.Words(c.args)...)
			if got.Code != 0 || got.Err != "" {
				t.Fatalf("%+v", got)
			}

			clitest.Golden(t, strings.ReplaceAll(c.args, " ", "-")+".txt", got.Out)
			if got := w.Run(append(clitest.Words(c.args), "--json")...); !clitest.SameJSON(t, got.Out, c.body) {
				t.Errorf("wrote %s", got.Out)
			}
		})
	}
}
