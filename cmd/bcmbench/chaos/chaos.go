package chaos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"time"

	"bcm/cmd/bcmbench/benchgrid"
	"bcm/cmd/bcmbench/process"
	"bcm/cmd/bcmbench/report"
)

// chaos is a grid whose members are killed continuously while backups run, with the data needed
// to check the backups independently.
type chaos struct {
	grid    *benchgrid.Grid
	dir     string // has the sources, the marks written by the backups' commands, and restored files
	slots   int
	tasks   []string
	clients []string
	killer  *killer

	acknowledged []string // see [chaos.writeSchedules]
}

// The size of a run, and its time limits.
const (
	tasksPerClient = 5
	maxTasks       = 40
	slotsPerTask   = 3  // minimum, unless maxTasks is reached
	slotsPerKill   = 10 // maximum
	chaosSchedule  = "chaos"
	chaosCron      = "@every 4s"
	chaosRate      = 200_000         // bytes per second of a backup, so that kills hit running backups
	slotsTimeout   = 8 * time.Minute // until all slots have been created
	finishTimeout  = 6 * time.Minute // for running backups to finish after the last kill
	checkTimeout   = 5 * time.Minute // per check
	maxProblems    = 20              // maximum number of problems in the error
)

// Options select the program and the extent of the chaos.
type Options struct {
	Bcm   string // path of the program
	Slots int    // scheduled backups
	Seed  uint64 // for the random kills

	// Kills is the number of kills after which no more members are killed, provided that each kind
	// of member was killed once; 0 for no limit. On a busy machine, endless kills let hardly any
	// backup finish.
	Kills int
}

// Run kills the leader, the backup managers and the storages at random while scheduled backups
// run. Then it checks the result of each slot independently and returns an error if a guarantee
// was violated.
func Run(ctx context.Context, o Options, r *report.Report) (err error) {
	c, err := start(ctx, o)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.stop(err == nil)) }()

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	lost := make(chan error, 1)
	go func() {
		lost <- c.killer.monitor(ctx)
		cancel()
	}()

	err = c.run(ctx, r)
	cancel()

	return cmp.Or(<-lost, c.killer.checkLogs(), err) // a crash explains all other errors
}

// run kills members, checks the guarantees and fills the report.
func (c *chaos) run(ctx context.Context, r *report.Report) error {
	begin := time.Now()
	if err := c.killUntilEnoughSlots(ctx); err != nil {
		return err
	}

	killTime := time.Since(begin)
	j, err := c.checkGuarantees(ctx)
	if err != nil {
		return err
	}

	j.addTo(r, killTime)
	return errors.Join(j.problems[:min(len(j.problems), maxProblems)]...)
}

// start starts a grid with scheduled tasks.
func start(ctx context.Context, o Options) (*chaos, error) {
	g, err := benchgrid.Start(ctx, o.Bcm, benchgrid.Shape{
		Managers:       3,
		BackupManagers: 3,
		Storages:       3,
	})
	if err != nil {
		return nil, err
	}

	c := &chaos{
		grid:   g,
		slots:  o.Slots,
		killer: newKiller(g, o.Seed),
	}

	c.killer.maxKills = o.Kills
	if c.dir, err = os.MkdirTemp("", "bcmbench-"); err == nil {
		err = c.prepare(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, c.stop(false))
	}

	return c, nil
}

// stop stops the grid. After a failure it keeps the data for examination.
func (c *chaos) stop(clean bool) error {
	if !clean {
		kept := filepath.Join(c.dir, "grid")
		if err := os.CopyFS(kept, os.DirFS(filepath.Join(c.grid.Dir, "grid"))); err != nil {
			return errors.Join(err, c.grid.Stop())
		}
		return errors.Join(c.grid.Stop(), fmt.Errorf("marks, checksums and the grid's logs were kept in %s", c.dir))
	}

	return errors.Join(c.grid.Stop(), os.RemoveAll(c.dir))
}

// prepare creates the schedule, the clients, and the tasks with a source each. Every other
// client has copies on two storages.
func (c *chaos) prepare(ctx context.Context) error {
	for _, sub := range []string{"sums", "sources", "restored"} {
		if err := os.Mkdir(filepath.Join(c.dir, sub), 0o700); err != nil {
			return err
		}
	}

	if err := os.WriteFile(filepath.Join(c.dir, "chaos.sh"), []byte(chaosHook), 0o600); err != nil {
		return err
	}

	err := c.grid.Call(ctx, http.MethodPost, "/v1/schedules",
		map[string]any{"name": chaosSchedule, "cron": chaosCron}, nil)
	if err != nil {
		return err
	}

	for i := range min(max(c.slots/slotsPerTask, 2), maxTasks) {
		if i%tasksPerClient == 0 {
			name := fmt.Sprintf("client-%d", len(c.clients))
			client := map[string]any{"name": name, "copies": 1 + (len(c.clients)+1)%2}
			if err := c.grid.Call(ctx, http.MethodPost, "/v1/clients", client, nil); err != nil {
				return err
			}

			c.clients = append(c.clients, name)
		}

		if err := c.addTask(ctx, fmt.Sprintf("task-%d", i), c.clients[len(c.clients)-1]); err != nil {
			return err
		}
	}

	return nil
}

func (c *chaos) addTask(ctx context.Context, name, client string) error {
	source := filepath.Join(c.dir, "sources", name)
	if err := os.Mkdir(source, 0o700); err != nil {
		return err
	}

	hook := func(when string) []string { return []string{"sh", filepath.Join(c.dir, "chaos.sh"), c.dir, name, when} }
	c.tasks = append(c.tasks, name)
	task := map[string]any{
		"name":      name,
		"client":    client,
		"schedule":  chaosSchedule,
		"source":    map[string]any{"paths": []string{source}},
		"pre":       hook("begin"),
		"post":      hook("end"),
		"retry":     map[string]any{"attempts": 10, "pause": "1s"},
		"bandwidth": []any{map[string]any{"rate": chaosRate}},
	}

	return c.grid.Call(ctx, http.MethodPost, "/v1/tasks", task, nil)
}

// killUntilEnoughSlots kills members until there are enough slots and kills, then disables the
// schedule.
func (c *chaos) killUntilEnoughSlots(ctx context.Context) error {
	killing, stopKilling := context.WithCancel(ctx)
	defer stopKilling()

	killed := make(chan error, 1)
	go func() { killed <- c.killer.run(killing) }()
	written := make(chan []string, 1)
	go func() { written <- c.writeSchedules(killing) }()

	err := process.RetryUntilSuccess(ctx, slotsTimeout, func() error {
		var list struct{ Total int }
		if err := c.grid.Call(ctx, http.MethodGet, "/v1/backups?limit=1", nil, &list); err != nil {
			return err
		}
		if list.Total < c.slots {
			return fmt.Errorf("%d of %d slots were created", list.Total, c.slots)
		}

		return c.killer.checkKills(c.slots / slotsPerKill)
	})

	stopKilling()
	c.acknowledged = <-written
	if err := errors.Join(err, <-killed); err != nil {
		return err
	}
	if _, err := c.grid.Leader(ctx, true); err != nil {
		return err
	}

	return c.grid.Call(ctx, http.MethodPatch, "/v1/schedules/"+chaosSchedule, map[string]any{"enabled": false}, nil)
}

// listAll returns all items of a listing. The path must have a query.
func listAll[T any](ctx context.Context, g *benchgrid.Grid, path string) (all []T, err error) {
	next := ""
	for {
		var page struct {
			Items []T
			Next  string
		}
		if err := g.Call(ctx, http.MethodGet, path+"&limit=1000&next="+url.QueryEscape(next), nil, &page); err != nil {
			return nil, err
		}

		all = append(all, page.Items...)
		if next = page.Next; next == "" {
			return all, nil
		}
	}
}
