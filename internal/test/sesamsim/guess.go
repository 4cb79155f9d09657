package sesamsim

import (
	"cmp"
	"math"
	"net/http"
	"slices"
	"strings"

	"bcm/internal/test/sesamsim/api"
	"bcm/internal/test/sesamsim/table"
)

// Guesses says which of the convenient assumptions about undocumented behaviour hold. For each
// false one, the server behaves in a less convenient way. [Guesses.Flags] describes them.
type Guesses struct {
	Users, ClusterMode, GuessedCalls                      bool
	ResultNames, StoreNames, GroupName, PlainSchedules    bool
	ResultFilters, OnlyBackups, KeepSavesets, KeepExpired bool
	WriteExec, WriteDeny, DenialWins, SeparateTaskLists   bool
	LenientStarts, StartAnswer, OpenHosts                 bool
	UsualErrors, UsualIDs                                 bool
	GuessedMembers, KnownRoles, SpareCertificate          bool
	HiddenSecrets, KeepSessions                           bool
}

// GuessFlag is the command-line flag of one guess.
type GuessFlag struct {
	Holds       *bool
	Name, Usage string
}

// Flags returns a flag for each guess.
func (g *Guesses) Flags() []GuessFlag {
	return []GuessFlag{
		{&g.Users, "users", "provide the users endpoint, whose real form is unknown"},
		{&g.ClusterMode, "cluster-mode", "provide /bcm-ext/v1/cluster-mode"},
		{&g.GuessedCalls, "guessed-calls", "provide the other calls that no public client uses"},
		{&g.ResultNames, "result-names", "results have savesetId and backupLevel, not the database's columns"},
		{&g.StoreNames, "store-names", "datastores have total, used and free, not capacity and filled"},
		{&g.GroupName, "group-name", "tasks have a groupName"},
		{&g.PlainSchedules, "plain-schedules", "schedules have absFlag and cycFlag only if a client sets them"},
		{&g.ResultFilters, "result-filters", "backups/find applies its filters"},
		{&g.OnlyBackups, "only-backups", "runs add no results for subtasks and copies"},
		{&g.KeepSavesets, "keep-savesets", "savesets survive the deletion of their task, client or FULL"},
		{&g.KeepExpired, "keep-expired", "results stay after the retention of their pool"},
		{&g.WriteExec, "write-exec", "clients can set the exec of a task"},
		{&g.WriteDeny, "write-deny", "clients can write denials into access lists"},
		{&g.DenialWins, "denial-wins", "the denial of a group wins over a user's own entry"},
		{&g.SeparateTaskLists, "separate-task-lists", "tasks don't inherit the access lists of their clients"},
		{&g.LenientStarts, "lenient-starts", "start backups without a FULL, and of disabled tasks"},
		{&g.StartAnswer, "start-answer", "backups/start returns the new savesets"},
		{&g.OpenHosts, "open-hosts", "the host of a new client admits the server"},
		{&g.UsualErrors, "usual-errors", "missing objects give null or 404 and duplicates 409, not 500"},
		{&g.UsualIDs, "usual-ids", "SUPERUSER has the id 0, and ReadOnly 1"},
		{&g.GuessedMembers, "guessed-members", "answers have the members and periods that no public client names"},
		{&g.KnownRoles, "known-roles", "All gives the rights of ADMIN, ReadOnly of OPERATOR, and other roles none"},
		{&g.SpareCertificate, "spare-certificate", "start with a self-signed certificate if the files are unusable"},
		{&g.HiddenSecrets, "hidden-secrets", "return the secrets of credentials as null"},
		{&g.KeepSessions, "keep-sessions", "sessions survive a reload of the certificate"},
	}
}

// wrongCalls returns the effects of wrong guesses on whole calls.
func (g *Guesses) wrongCalls(tables []*table.Schema) (out []api.Lack) {
	unless := func(holds bool, l api.Lack, paths ...string) {
		if !holds {
			l.Paths = paths
			out = append(out, l)
		}
	}

	missing := api.Lack{Status: http.StatusNotFound}
	unless(g.Users, missing, "users*")
	unless(g.ClusterMode, missing, "/bcm-ext/*")
	unless(g.GuessedCalls, missing, guessedCalls(tables)...)
	unless(g.GuessedCalls, api.Lack{Method: http.MethodGet, Form: "empty"}, "backups/findTasks")
	unless(g.StartAnswer, api.Lack{Form: "null"}, "backups/start")

	taskWrites := []string{"backups/createTask", "backups/updateTask", api.V1 + "tasks"}
	unless(g.WriteExec, api.Lack{Ignore: []string{"exec"}}, taskWrites...)
	unless(g.GroupName, api.Lack{Ignore: []string{"groupName"}}, append(taskWrites, "backups/findTasks")...)
	unless(g.WriteDeny, api.Lack{Ignore: []string{"deny"}}, "acls/create", "acls/update")
	unless(g.ResultFilters, api.Lack{Ignore: []string{"*"}}, "backups/find")

	return out
}

// guessedCalls returns the paths that exist only by analogy with known ones.
func guessedCalls(tables []*table.Schema) []string {
	paths := []string{"backups/delete", "groups/find", api.V1 + "results/filter"}
	for _, name := range []string{"backupgroups", "drives", "drivegroups"} {
		paths = append(paths, name+"/create", name+"/update", name+"/delete")
	}

	for _, d := range tables {
		if d.Name != "mediapools" {
			paths = append(paths, d.Name+"/deleteByEntity")
		}
	}

	return paths
}

// changeTables applies the wrong guesses that concern objects, whichever call handles them. The
// stored rows are the same on both sides of a guess.
func (g *Guesses) changeTables(db *table.DB) {
	tasks, clients := db.Schema("tasks"), db.Schema("clients")
	tasks.Show = func(_ *table.Tx, r table.Row, out map[string]any) {
		if !g.GroupName {
			delete(out, "groupName")
		}
		if !g.ResultNames {
			out["resultsSts"] = shortState(r.Text("resultsSts"))
		}
	}

	db.Schema("schedules").Show = func(_ *table.Tx, r table.Row, out map[string]any) {
		if !g.PlainSchedules {
			out["absFlag"], out["cycFlag"] = true, r["pBase"] != "ONCE"
		}
		if !g.GuessedMembers && r["pBase"] != "DAILY" && r["pBase"] != "WEEKLY" {
			out["pBase"] = otherPeriod + strings.TrimPrefix(r.Text("pBase"), otherPeriod)
		}
	}

	if !g.GuessedMembers {
		hide(db.Schema("backupevents"), "suppress")
		hide(clients, "accessOptions", "macAddress")
		hide(db.Schema("mediapools"), "descript")
		hide(db.Schema("media"), "barcode", "location", "idNum", "loaderNum", "slot")
	}

	if !g.HiddenSecrets {
		db.Schema("credentials").Show = func(_ *table.Tx, r table.Row, out map[string]any) {
			out["secret"], out["privateKey"] = r["secret"], r["privateKey"]
		}
	}

	if !g.OpenHosts {
		clients.AfterCreate = func(t *table.Tx, r table.Row) error {
			return setHostRefusal(t, r.Text("name"), t.Remote)
		}
	}

	if !g.StoreNames {
		db.Schema("datastores").Show = showStoreColumns
	}
	if !g.KeepSavesets {
		deleteSavesetsAlong(db)
	}
}

// otherPeriod begins the names of periods that a client can't know.
const otherPeriod = "P_"

// hide leaves members out of all answers.
func hide(d *table.Schema, members ...string) {
	for i := range d.Fields {
		if slices.Contains(members, d.Fields[i].Name) {
			d.Fields[i].Hidden = true
		}
	}
}

// showStoreColumns gives a datastore the names and units of the server's database.
func showStoreColumns(_ *table.Tx, r table.Row, out map[string]any) {
	gigabytes := func(name string) float64 { return math.Round(float64(r.Int(name))/(1<<30)*1000) / 1000 }

	out["capacity"], out["filled"] = gigabytes("total"), gigabytes("used")
	out["highWaterMark"] = cmp.Or(float64(r.Int("highWaterMark")), math.Ceil(gigabytes("total")*0.95))

	for _, name := range []string{"total", "used", "free", "status"} {
		delete(out, name)
	}
}

// showResultColumns gives a result the names and values of the server's database.
func showResultColumns(r table.Row, out map[string]any) {
	client, _ := r["client"].(map[string]any)
	out["client"], out["clientId"] = client["name"], client["id"]
	out["saveset"], out["state"] = r["savesetId"], r["resultsSts"]
	out["fdiType"], _, _ = parseLevel(r.Text("backupLevel"))
	out["schedule"], out["copyFrom"] = r["schedule"], r["copyFrom"]
	out["isBackup"], out["subtaskFlag"] = cmp.Or[any](r["isBackup"], 1), cmp.Or(r.Text("subtaskFlag"), "0")

	for _, name := range []string{"savesetId", "id", "name", "resultsSts", "backupLevel"} {
		delete(out, name)
	}
}
