package sesamsim

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"strings"
	"time"

	"bcm/internal/test/sesamsim/apierror"
	"bcm/internal/test/sesamsim/table"
)

// Results are the running and finished backups of a server.
type Results struct {
	config Config
	lacks  func() Lacks
	runner *runner
}

// Runs returns how backups run.
func (s *Results) Runs() Runs { return s.runner.get() }

// SetRuns changes how backups run from now on.
func (s *Results) SetRuns(r Runs) { s.runner.set(r) }

// schema describes results. The names of their members are assumptions.
func (s *Results) schema() *table.Schema {
	return &table.Schema{
		Name:            "backups",
		Key:             "savesetId",
		Wrappers:        []string{"result"},
		OrderByCreation: true,
		Fields: []table.Field{
			{
				Name:      "savesetId",
				Aliases:   []string{"saveset"},
				MaxLength: 128,
			},
			{Name: "name"},
			{
				Name:      "task",
				Aliases:   []string{"taskName"},
				Shorthand: "name",
			},
			{
				Name:      "client",
				Aliases:   []string{"clientId", "clientName"},
				Kind:      table.Object,
				Shorthand: "name",
			},
			{Name: "state"},
			{Name: "resultsSts", ReadOnly: true},
			{
				Name:      "backupLevel",
				Shorthand: "cfdi",
				Default:   "FULL",
			},
			{
				Name:      "fdiType",
				Kind:      table.Object,
				Shorthand: "value",
				ReadOnly:  true,
			},
			{Name: "startTime", Kind: table.Moment},
			{Name: "stopTime", Kind: table.Moment},
			{Name: "sesamDate", Kind: table.Day},
			{Name: "blocks", Kind: table.Integer},
			{Name: "dataSize", Kind: table.Integer},
			{Name: "throughput", Kind: table.Integer},
			{
				Name:      "mediaPool",
				Aliases:   []string{"mediaPoolName"},
				Shorthand: "name",
			},
			{Name: "eol", Kind: table.Day},
			{Name: "locked"},
			{Name: "usercomment"},
			{Name: "msg"},
			{Name: "sepcomment"},
			{Name: "schedule", Optional: true},
			{Name: "subtaskFlag", Optional: true},
			{Name: "copyFrom", Optional: true},
			{
				Name:     "isBackup",
				Kind:     table.Integer,
				Optional: true,
			},
			{
				Name:     "repeat",
				Kind:     table.Integer,
				Hidden:   true,
				ReadOnly: true,
			},
			{
				Name:     "obstacle",
				Hidden:   true,
				ReadOnly: true,
			},
			{
				Name:     "activeAt",
				Kind:     table.Integer,
				Hidden:   true,
				ReadOnly: true,
			},
			{
				Name:     "endAt",
				Kind:     table.Integer,
				Hidden:   true,
				ReadOnly: true,
			},
			{
				Name:     "endState",
				Hidden:   true,
				ReadOnly: true,
			},
			{
				Name:     "volume",
				Kind:     table.Integer,
				Hidden:   true,
				ReadOnly: true,
			},
		},
		Check: s.check,
		Show:  s.show,
		Match: matchBulkTask,
	}
}

// show adds the progress of a running backup, and renames members.
func (s *Results) show(t *table.Tx, r table.Row, out map[string]any) {
	if r.Text("state") == "ACTIVE" && r["endAt"] != nil {
		done := max(0, t.Now.UnixMilli()-r.Int("activeAt"))
		length := max(1, r.Int("endAt")-r.Int("activeAt"))
		size := int64(float64(r.Int("volume")) * min(1, float64(done)/float64(length)))
		out["dataSize"], out["blocks"] = size, size/1024
	}

	if !s.config.Guesses.ResultNames {
		showResultColumns(r, out)
	}

	for assumed, actual := range s.config.Profile.ResultFields {
		if v, ok := out[assumed]; ok {
			delete(out, assumed)
			out[actual] = v
		}
	}
}

// check completes a result, and stores its state in the task if it is the newest one.
func (s *Results) check(t *table.Tx, before, r table.Row) error {
	letter, word, ok := parseLevel(r.Text("backupLevel"))
	if !ok {
		return apierror.BadRequest("backups: %q is not a level", r.Text("backupLevel"))
	}

	r["backupLevel"] = word
	r["fdiType"] = map[string]any{"value": letter, "cfdi": word}

	if r["state"] == nil {
		r["state"] = "SUCCESSFUL"
	}

	state, ok := longState(r.Text("state"))
	if !ok {
		return apierror.BadRequest("backups: %q is not a state", state)
	}

	r["state"], r["resultsSts"] = state, shortState(state)

	if before == nil {
		s.completeNew(t, r, letter)
	}

	completeClient(t, r)

	if r["endAt"] != nil && isFinal(state) { // a client has ended a running backup
		r["stopTime"] = cmp.Or(r.Int("stopTime"), t.Now.UnixMilli())
		clearPlannedTimes(r)
	}

	isStart := before == nil && r["endAt"] != nil
	if isStart || isBackup(r) && isNewest(t, r) {
		setTaskState(t, r.Text("task"), state)
		setSourceSize(t, r)
	}

	return nil
}

// completeNew adds the start, the backup day and the id to a new result that lacks them.
func (s *Results) completeNew(t *table.Tx, r table.Row, level string) {
	if r["startTime"] == nil {
		r["startTime"] = t.Now.UnixMilli()
	}

	start := time.UnixMilli(r.Int("startTime")).In(s.config.Zone)
	if r["sesamDate"] == nil {
		r["sesamDate"] = start.Format(time.DateOnly)
	}

	days := t.Get("mediapools", r.Text("mediaPool")).Int("eol")
	if r["eol"] == nil && days > 0 && !s.config.Guesses.KeepExpired {
		r["eol"] = start.AddDate(0, 0, int(days)).UnixMilli()
		extendChain(t, r)
	}
	if r.Text("savesetId") == "" {
		r["savesetId"] = savesetID(level, start, r.Int("id"))
	}
}

// savesetID returns an id in the form of real ones, such as SC20130809061320239@9DdOQVSaem6: the
// level, the start to the millisecond, and eleven characters that make it unique.
func savesetID(level string, start time.Time, serial int64) string {
	const alphabet = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"

	stamp := strings.Replace(start.Format("20060102150405.000"), ".", "", 1)
	sum := sha256.Sum256(fmt.Append(nil, stamp, "/", serial))

	suffix := sum[:11]
	for i, b := range suffix {
		suffix[i] = alphabet[int(b)%len(alphabet)]
	}

	return "S" + level + stamp + "@" + string(suffix)
}

// completeClient gives a result both the id and the name of its client, by default the task's. A
// result may name a client that the server doesn't have.
func completeClient(t *table.Tx, r table.Row) {
	client := r["client"]
	if client == nil {
		client = t.Get("tasks", r.Text("task"))["client"]
	}

	field := table.Field{Name: "client", RefersTo: "clients"}
	if known, err := field.Resolve(t, client); err == nil {
		r["client"] = t.Reference("clients", known.Int("id"))
	}
}

// isNewest reports whether no other result of the same task has started later.
func isNewest(t *table.Tx, r table.Row) bool {
	for other := range t.Rows("backups") {
		sibling := isResultOf(other, r.Text("task")) && other["id"] != r["id"] && isBackup(other)
		if sibling && other.Int("startTime") > r.Int("startTime") {
			return false
		}
	}

	return true
}
