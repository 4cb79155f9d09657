package simulation

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"bcm/internal/test/soak/choice"
	"bcm/internal/test/soak/world"
)

// serverFaults are the ways to disturb a server. Each fault names the alerts that it may raise about that server.
var serverFaults = []choice.Option[func(*Simulation, *server, *choice.Source) (fault, error)]{
	{Name: "away", Value: takeServerAway},
	{Name: "image", Value: putServerBack},
	{Name: "disabled", Value: disableServer},
	{Name: "garbled", Value: garbleList},
	{Name: "refused", Value: refuseServer},
	{Name: "full", Value: fillDatastore},
	{Name: "chain", Value: failFullBackup},
}

func disturbServer(s *Simulation, r *choice.Source) (f fault, err error) {
	cause := choice.Among(r, "fault", serverFaults)
	if err := changeUser(s, r); err != nil {
		return f, err
	}

	one := pickServer(r, s.servers)
	if s.isDisturbed(one) {
		return f, errUnhealthy
	}

	f, err = cause(s, one, r)
	f.server = one
	return f, err
}

func (s *Simulation) isDisturbed(one *server) bool {
	return slices.ContainsFunc(s.faults, func(f *fault) bool { return f.server == one && f.repair != nil })
}

func takeServerAway(_ *Simulation, one *server, r *choice.Source) (fault, error) {
	stop := (*world.Machine).Unplug
	if r.OneIn(2, "kill") {
		stop = stopWith((*world.Machine).Kill)
	}

	repair, err := stop(one.Machine)

	return fault{
		machine: one.Machine,
		repair:  repair,
		blinds:  true,
		alerts:  "backup_overdue",
	}, err
}

// putServerBack saves an image of a server, or puts that back.
func putServerBack(s *Simulation, one *server, _ *choice.Source) (fault, error) {
	one.ShutDown()
	defer one.Start()

	if one.hasImage = !one.hasImage; one.hasImage {
		return fault{}, one.SaveImage()
	}

	s.forgetDataOf(one)
	for _, c := range s.serverClients {
		c.wentBack = c.wentBack || one.managed
	}

	return fault{alerts: "definitions_lost"}, one.PutBack(one.DataDir)
}

func disableServer(s *Simulation, one *server, _ *choice.Source) (fault, error) {
	enable := func(on bool) error { return s.patch("nodes/"+one.Name, object{"enabled": on}) }
	repair := func() error { return errors.Join(s.addServer(one), enable(true)) } // an older state may lack it

	return fault{inState: true, repair: repair}, enable(false)
}

func garbleList(_ *Simulation, one *server, r *choice.Source) (fault, error) {
	lack := choice.Among(r, "answer", []choice.Option[object]{
		{Name: "wrapped", Value: object{"form": "wrapped"}},
		{Name: "html", Value: object{"form": "html"}},
		{Name: "403", Value: object{"status": 403}},
		{Name: "500", Value: object{"status": 500}},
	})
	lack["paths"] = []string{choice.Of(r, "list", "backups", "backupevents", "backups/findTasks", "schedules")}
	set := func(calls ...object) error { return one.control(http.MethodPut, "lacks", object{"calls": calls}, nil) }

	repair := func() error { return set() }
	return fault{
		machine: one.Machine,
		repair:  repair,
		blinds:  true,
		alerts:  "server_unread",
	}, set(lack)
}

// refuseServer makes the backups of a client fail.
func refuseServer(_ *Simulation, one *server, _ *choice.Source) (fault, error) {
	host := object{"client": "client-00000"}
	f := fault{machine: one.Machine, alerts: "backup_failed backup_overdue server_backlog"}
	f.repair = func() error { return one.control(http.MethodPost, "hosts/admit", host, nil) }

	return f, errors.Join(one.control(http.MethodPost, "hosts/refuse", host, nil),
		one.control(http.MethodPost, "api/backups/create", object{"task": "task-00000", "state": "ERROR"}, nil))
}

// failFullBackup lets a full backup fail, and the incremental one after it succeed.
func failFullBackup(_ *Simulation, one *server, _ *choice.Source) (fault, error) {
	const task = "task-00000"
	results, err := one.results()

	var bytes int64
	for _, r := range results {
		if r.Task == task {
			bytes = max(bytes, r.DataSize)
		}
	}

	add := func(level, state string) error {
		time.Sleep(2 * time.Second) // results are ordered by their times
		result := object{"task": task, "backupLevel": level, "state": state, "dataSize": bytes}
		return one.control(http.MethodPost, "api/backups/create", result, nil)
	}

	f := fault{machine: one.Machine, alerts: "backup_failed backup_overdue server_backlog"}
	f.repair = func() error { return add("FULL", "SUCCESSFUL") }

	return f, errors.Join(err, add("FULL", "ERROR"), add("INCR", "SUCCESSFUL"))
}

func fillDatastore(_ *Simulation, one *server, _ *choice.Source) (fault, error) {
	store := object{"name": "spare", "total": 500 << 30, "used": 499 << 30}
	f := fault{machine: one.Machine, alerts: "storage_nearly_full server_backlog"}
	f.repair = func() error { return one.control(http.MethodPost, "api/datastores/delete", "spare", nil) }

	return f, one.control(http.MethodPost, "api/datastores/create", store, nil)
}

// ofServer explains an alert by a fault of the server that it names, until the grid has healed.
func ofServer(s *Simulation, a shownAlert) bool {
	return anyOf(s.past[s.healed:], serverSteps, func(f *fault) bool {
		return hasWord(f.alerts, a.Kind) && strings.Contains(a.Text, f.server.Name)
	})
}

type serverResult struct {
	Task, State, BackupLevel string
	CopyFrom, SubtaskFlag    string
	StartTime, DataSize      int64
	IsBackup                 *int
}

// results returns the runs of a server's tasks, oldest first, without copies and parts.
func (one *server) results() (all []serverResult, err error) {
	err = one.control(http.MethodGet, "api/backups", nil, &all)
	slices.SortStableFunc(all, func(a, b serverResult) int { return cmp.Compare(a.StartTime, b.StartTime) })

	return slices.DeleteFunc(all, func(r serverResult) bool {
		isOtherJob := r.IsBackup != nil && *r.IsBackup != 1
		return r.CopyFrom != "" || r.SubtaskFlag == "1" || isOtherJob
	}), err
}

// checkProtected checks that each client of a server that is called protected has young backups of all its tasks, and
// that it shows a failed full backup.
func (s *Simulation) checkProtected(one *server) error {
	green, _ := list[shownProtection](s, "protection", "origin="+one.Name, "status=protected") // as without a leader
	if len(green) == 0 {
		return nil
	}
	if slices.ContainsFunc(s.faults, func(f *fault) bool { return f.server == one && f.blinds }) {
		return fmt.Errorf("%s of %s is protected, although that can't be read", green[0].Client, one.Name)
	}

	results, err := one.results()
	young, lacksFull := map[string]bool{}, map[string]bool{}
	for _, r := range results {
		isGood := hasWord("0 SUCCESSFUL", r.State)
		if isGood && time.Since(time.UnixMilli(r.StartTime)) < 2*day+2*time.Hour {
			young[r.Task] = true
		}
		if r.BackupLevel == "FULL" && (isGood || hasWord("X ERROR", r.State)) {
			lacksFull[r.Task] = !isGood
		}
	}

	for i := range one.tasks {
		task, client := fmt.Sprintf("task-%05d", i), fmt.Sprintf("client-%05d", i/4)
		at := slices.IndexFunc(green, func(p shownProtection) bool { return p.Client == client })

		switch {
		case at < 0:
		case !young[task]:
			return errors.Join(err, fmt.Errorf("%s of %s is protected without a backup of %s", client, one.Name, task))
		case lacksFull[task] && green[at].Failure == nil:
			return fmt.Errorf("the protection of %s of %s hides the failed full backup of %s", client, one.Name, task)
		}
	}

	return err
}

// checkServersProtect returns an error if a client with tasks on a server is not protected.
func (s *Simulation) checkServersProtect() error {
	for _, one := range s.servers {
		clients, _ := list[shownProtection](s, "protection", "origin="+one.Name, "q=client-") // it may be removed
		for _, c := range clients {
			if c.Status != "protected" {
				return fmt.Errorf("%s of %s is %s: %s", c.Client, one.Name, c.Status, c.Reason)
			}
		}
	}

	return nil
}
