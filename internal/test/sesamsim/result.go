package sesamsim

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"strings"
	"time"

	"bcm/internal/test/sesamsim/access"
	"bcm/internal/test/sesamsim/api"
	"bcm/internal/test/sesamsim/apierror"
	"bcm/internal/test/sesamsim/table"
)

// Results are the running and finished backups of a server.
type Results struct {
	zone        *time.Location
	actualNames map[string]string // the profile's names for members of results, by assumed name
	runner      *runner
}

// newResults returns the results of a server in a time zone. renamed has other names for their
// members, and random returns a random number below n.
func newResults(zone *time.Location, renamed map[string]string, runs Runs, random func(n int) int) *Results {
	return &Results{
		zone:        zone,
		actualNames: renamed,
		runner:      &runner{random: random, opts: runs},
	}
}

// Advance carries out the steps of backups that are due.
func (s *Results) Advance(db *table.DB, now time.Time) error { return s.runner.advance(db, now) }

// Runs returns how backups run.
func (s *Results) Runs() Runs { return s.runner.get() }

// SetRuns changes how backups run from now on.
func (s *Results) SetRuns(r Runs) { s.runner.set(r) }

// schema describes results. The names of their members are assumptions, except savesetId.
func (s *Results) schema() *table.Schema {
	return &table.Schema{
		Name:            "backups",
		Key:             "savesetId",
		Wrappers:        []string{"result"},
		OrderByCreation: true,
		Fields: []table.Field{
			{Name: "savesetId", MaxLength: 128},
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
		Show: func(t *table.Tx, r table.Row, out map[string]any) {
			if r.Text("state") == "ACTIVE" && r["endAt"] != nil {
				done := max(0, t.Now.UnixMilli()-r.Int("activeAt"))
				length := max(1, r.Int("endAt")-r.Int("activeAt"))
				size := int64(float64(r.Int("volume")) * min(1, float64(done)/float64(length)))
				out["dataSize"], out["blocks"] = size, size/1024
			}

			for assumed, actual := range s.actualNames {
				if v, ok := out[assumed]; ok {
					delete(out, assumed)
					out[actual] = v
				}
			}
		},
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

	if isNewest(t, r) {
		setTaskState(t, r.Text("task"), state)
	}

	return nil
}

// completeNew adds the start, the backup day and the id to a new result that lacks them.
func (s *Results) completeNew(t *table.Tx, r table.Row, level string) {
	if r["startTime"] == nil {
		r["startTime"] = t.Now.UnixMilli()
	}

	start := time.UnixMilli(r.Int("startTime")).In(s.zone)
	if r["sesamDate"] == nil {
		r["sesamDate"] = start.Format(time.DateOnly)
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
		sibling := other["task"] == r["task"] && other["id"] != r["id"]
		if sibling && other.Int("startTime") > r.Int("startTime") {
			return false
		}
	}

	return true
}

func (s *Results) routes(d *table.Schema) []api.Route {
	base := api.V2 + "backups"
	withSchema := func(handle func(*api.Call, *table.Schema) (any, error)) func(*api.Call) (any, error) {
		return func(c *api.Call) (any, error) { return handle(c, d) }
	}
	keep := func(c *api.Call) func(*table.Tx, table.Row) bool {
		return func(t *table.Tx, r table.Row) bool { return canSeeResult(c, t, r) }
	}

	return []api.Route{
		api.Get(base, access.View, func(c *api.Call) (any, error) { return c.List(d, keep(c)) }),
		api.Get(base+"/{savesetId}", access.View, withSchema(getResult)),
		api.Post(base+"/find", access.View, withSchema(s.findResults)),
		api.Post(base+"/create", access.Edit, withSchema(s.createResult)),
		api.Post(base+"/update", access.Edit, withSchema(s.updateResult)),
		api.Post(base+"/delete", access.Edit, withSchema((*api.Call).Remove)),
		api.Post(base+"/start", access.StartBackup, withSchema(s.startBackups)),
		api.Post(api.V1+"results/filter", access.View, withSchema(s.findResultsV1)),
	}
}

// canSeeResult reports whether a user may see a result, which depends on its task.
func canSeeResult(c *api.Call, t *table.Tx, r table.Row) bool {
	task := t.Get("tasks", r.Text("task"))
	if task == nil {
		return c.User.May(access.Monitor)
	}
	return c.User.CanSee(t, t.Schema("tasks"), task)
}

// toAssumedNames renames the members of a request's body according to the profile.
func (s *Results) toAssumedNames(body map[string]any) map[string]any {
	for assumed, actual := range s.actualNames {
		if v, ok := body[actual]; ok {
			delete(body, actual)
			body[assumed] = v
		}
	}

	return body
}

func getResult(c *api.Call, d *table.Schema) (any, error) {
	return c.View(func(t *table.Tx) (any, error) {
		r := t.Get(d.Name, c.Params[0])
		if r != nil && canSeeResult(c, t, r) {
			return t.Show(d, r), nil
		}
		return nil, nil
	})
}

func (s *Results) matchingResults(c *api.Call, t *table.Tx, d *table.Schema) ([]any, error) {
	filter, err := c.BodyObject()
	if err != nil {
		return nil, err
	}

	rows, err := t.Find(d, s.toAssumedNames(table.UnwrapFilter(filter)))
	if err != nil {
		return nil, err
	}

	out := []any{}
	for _, r := range rows {
		if canSeeResult(c, t, r) {
			out = append(out, t.Show(d, r))
		}
	}

	return out, nil
}

func (s *Results) findResults(c *api.Call, d *table.Schema) (any, error) {
	return c.View(func(t *table.Tx) (any, error) { return s.matchingResults(c, t, d) })
}

// findResultsV1 returns results like API version 1, with the task as an object. Assumption: the
// call works like migrationResults/filter.
func (s *Results) findResultsV1(c *api.Call, d *table.Schema) (any, error) {
	return c.View(func(t *table.Tx) (any, error) {
		out, err := s.matchingResults(c, t, d)
		for _, o := range out {
			m := o.(map[string]any)
			m["task"] = map[string]any{"name": m["task"]}
		}

		return out, err
	})
}

func (s *Results) createResult(c *api.Call, d *table.Schema) (any, error) {
	body, err := c.BodyObject()
	if err != nil {
		return nil, err
	}
	return c.CreateFrom(d, s.toAssumedNames(d.Unwrap(body)))
}

func (s *Results) updateResult(c *api.Call, d *table.Schema) (any, error) {
	body, err := c.BodyObject()
	if err != nil {
		return nil, err
	}
	return c.UpdateFrom(d, s.toAssumedNames(d.Unwrap(body)))
}

// migrationResults returns the schema of the results of migrations, which exist only in API version 1.
func migrationResults() *table.Schema {
	return &table.Schema{
		Name: "migrationResults",
		Key:  "id",
		Fields: []table.Field{
			{
				Name:      "task",
				Kind:      table.Object,
				Shorthand: "name",
			},
			{Name: "state"},
			{Name: "sesamDate", Kind: table.Day},
			{Name: "sepcomment"},
		},
	}
}

func migrationRoutes(d *table.Schema) []api.Route {
	find := func(c *api.Call) (any, error) { return c.Find(d) }
	return []api.Route{api.Post(api.V1+"migrationResults/filter", access.Monitor, find)}
}
