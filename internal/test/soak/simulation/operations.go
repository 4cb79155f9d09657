package simulation

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"bcm/internal/test/soak/choice"
	"bcm/internal/test/soak/world"
)

const day = 24 * time.Hour

// operations are what users do now and then.
var operations = map[string]action{
	"slow-backup":  backUpSlowly,
	"many-runs":    backUpOften,
	"divide":       divideBackups,
	"cancel":       cancelRun,
	"add-client":   addClient,
	"rename":       rename,
	"remove-task":  removeTask,
	"retention":    changeRetention,
	"copies":       changeCopies,
	"move":         moveClient,
	"hold":         hold,
	"pin":          pin,
	"mount":        mount,
	"import":       importTwice,
	"by-date":      restoreByDate,
	"delete":       deleteBackup,
	"undelete":     undelete,
	"empty-bin":    emptyBin,
	"accept":       acceptBackup,
	"half-image":   addPartialImage,
	"extend":       extend,
	"stripes":      changeStripes,
	"balance":      balance,
	"small-disks":  shrinkDisks,
	"big-server":   addBigServer,
	"repair-data":  repairAnyRepository,
	"reclaim":      reclaim,
	"free-space":   pruneAtOnce,
	"trim":         forceTrim,
	"give-up":      giveUpDeleted,
	"repair-yes":   agreeToLosses,
	"older-state":  olderState(false),
	"recover":      olderState(true),
	"leaver":       leave,
	"help-desk":    withBackup(tryHelpDesk),
	"rotate-ca":    rotateCA,
	"users":        changeUser,
	"people":       changePeople,
	"server-move":  moveServerClient,
	"server-tasks": changeServerTasks,
	"same-name":    reuseClientName,
	"advice":       func(s *Simulation, _ *choice.Source) error { return s.followAdvice(false) },
	"all-tasks":    changeAllTasks,
	"state-copies": copyState,
	"swap-folders": onSource((*source).swapFolders),
	"new-inodes":   onSource((*source).renumber),
	"attributes":   onSource((*source).changeAttributes),
	"shrink":       onSource((*source).shrink),
	"same-times":   onSource((*source).changeUnnoticeably),

	"add-removable":     addRemovable,
	"mount-removable":   mountRemovable,
	"unmount-removable": unmountRemovable,
}

var (
	errNothing   = errors.New("there is nothing to do it with")
	errDamaged   = errors.New("it needs a grid without damage")
	errUnhealthy = errors.New("it needs a grid without faults")
)

// withItem returns an action for an item of one of the grid's lists.
func withItem[T listed](noun string, do func(*Simulation, *choice.Source, T) error) action {
	return func(s *Simulation, r *choice.Source) error {
		item, err := pickFrom[T](s, r, noun)
		if err != nil {
			return err
		}

		return do(s, r, item)
	}
}

// withBackup returns an action for a good backup.
func withBackup(do func(*Simulation, *choice.Source, *backup) error) action {
	return func(s *Simulation, r *choice.Source) error {
		all := slices.DeleteFunc(s.kept(), func(b *backup) bool { return b.unlisted })
		if len(all) == 0 {
			return errNothing
		}

		return do(s, r, choice.Nth(r, "backup", all))
	}
}

// onSource returns an action that changes a source between two backups.
func onSource(do func(*source, *rand.Rand) error) action {
	return func(s *Simulation, r *choice.Source) error {
		s.settle()

		runs, err := s.unfinished()
		if err != nil || slices.ContainsFunc(runs, func(r shownRun) bool { return r.Kind == "" }) {
			return errors.Join(err, errors.New("a running backup may see half of the change"))
		}

		// After this look, the model accepts only the new version in a backup.
		src := s.pickSource(r)
		err = errors.Join(do(src, r.Noise), src.addVersion(), s.observe())
		if err != nil || len(s.faults) > 0 {
			return err
		}

		return s.backUpAll()
	}
}

func passDays(s *Simulation, r *choice.Source) error {
	hours := choice.Of(r, "hours", 6, 12, 18, 24, 30, 36, 42, 48, 54, 60, 66, 72, 78, 84)
	return s.pass(time.Duration(hours) * time.Hour)
}

func waitMinutes(_ *Simulation, r *choice.Source) error {
	time.Sleep(time.Duration(r.Number("seconds", 10, 119)) * time.Second)
	return nil
}

func changeFiles(s *Simulation, r *choice.Source) (err error) {
	for _, name := range slices.Sorted(maps.Keys(s.sources)) {
		err = errors.Join(err, s.sources[name].change(r.Noise, r.Number("files", 0, 3)))
	}

	return err
}

var backUp = withItem("tasks", func(s *Simulation, r *choice.Source, t named) error {
	err := errors.Join(s.sources[firstName(t.Name)].change(r.Noise, 1), s.post("backups", object{"task": t.ID}))
	time.Sleep(time.Duration(r.Noise.IntN(4000)) * time.Millisecond)

	return err
})

// backUpSlowly starts a backup whose largest file takes so long that days may pass meanwhile.
var backUpSlowly = withItem("tasks", func(s *Simulation, r *choice.Source, t named) error {
	limit := func(limits ...object) error {
		return s.patch("tasks/"+t.ID, object{"bandwidth": append([]object{}, limits...)})
	}

	err := errors.Join(s.sources[firstName(t.Name)].write(r.Noise, "large", 1_000_000),
		limit(object{"rate": 1500}), s.post("backups", object{"task": t.ID}))
	time.Sleep(time.Minute)
	s.faults = append(s.faults, &fault{inState: true, repair: func() error { return limit() }})

	return err
})

// backUpOften gives a task so many runs that its node relies on what it remembers of listings, indexes and manifests.
var backUpOften = withItem("tasks", func(s *Simulation, r *choice.Source, t named) error {
	const runs = 40

	if len(s.faults) > 0 {
		return errUnhealthy
	}

	for range runs {
		s.settle()
		if err := s.sources[firstName(t.Name)].change(r.Noise, 1); err != nil {
			return err
		}

		_, err := s.run("backups", "backups", object{"task": t.ID})
		if err := errors.Join(err, s.observe()); err != nil {
			return err
		}
	}

	return nil
})

var divideBackups = withItem("tasks", func(s *Simulation, r *choice.Source, t named) error {
	return s.patch("tasks/"+t.ID, object{"readers": 2, "level": choice.Of(r, "level", "full", "incremental")})
})

func cancelRun(s *Simulation, r *choice.Source) error {
	err := backUp(s, r)
	runs, _ := s.unfinished() // it fails like the backup
	if len(runs) == 0 {
		return errors.Join(err, errNothing)
	}

	run := choice.Nth(r, "run", runs)
	if run.Kind == "" {
		return s.post("backups/"+run.ID+"/cancel", nil)
	}

	return s.post("jobs/"+run.ID+"/cancel", nil)
}

const maxSources = 5

func addClient(s *Simulation, r *choice.Source) error {
	if len(s.sources) == maxSources {
		return errors.New("there are enough clients")
	}

	return errors.Join(s.addClient(r, r.Number("copies", 1, 3)), backUp(s, r))
}

func (s *Simulation) addClient(r *choice.Source, copies int) error {
	src, err := s.addSource(r, copies, nil)
	if err != nil {
		return err
	}

	return s.addTask(src)
}

// addSource makes the files of a new client, on the local disk of a host or, for nil, on a share.
func (s *Simulation) addSource(r *choice.Source, copies int, host *world.Machine) (_ *source, err error) {
	number := len(s.sources) + 1
	src := &source{
		client:     fmt.Sprint("client", number),
		task:       fmt.Sprint("task", number),
		copies:     copies,
		host:       host,
		twoPaths:   number%2 == 0,
		retentions: []retention{{Last: 3}},
	}
	if err := s.mountSource(src); err != nil {
		return nil, err
	}

	err = errors.Join(src.create(), src.change(r.Noise, 6))
	src.observed = src.newest()
	s.sources[src.task] = src

	return src, err
}

// addTask adds the task of a source, and its client if that is missing.
func (s *Simulation) addTask(src *source) error {
	clients, err := list[named](s, "clients", "q="+src.client)
	if err != nil {
		return err
	}

	if len(clients) == 0 {
		clients = []named{{Name: src.client}}
		request := object{"name": src.client, "copies": src.copies, "placement": placement(object{})}
		if src.host != nil && src.host.Role == world.BackupManager { // other machines are enrolled
			request["address"] = src.host.Name
		}

		err = s.post("clients", request)
	}

	src.imageAccepted = false

	return errors.Join(err, s.post("tasks", object{
		"name":      src.task,
		"client":    clients[0].Name,
		"source":    object{"paths": src.taskPaths(), "one_file_system": src.twoPaths},
		"schedule":  "nightly",
		"retention": src.retentions[len(src.retentions)-1],
		"retry":     object{"attempts": 3},
	}))
}

// placement keeps backups away from the judge, and limits the storages to those with some labels.
func placement(storages object) object {
	return object{"managers": object{"labels": object{"judge": "false"}}, "storages": object{"labels": storages}}
}

func rename(s *Simulation, r *choice.Source) error {
	noun := choice.Of(r, "list", "clients", "tasks")

	return withItem(noun, func(s *Simulation, r *choice.Source, item named) error {
		return s.patch(noun+"/"+item.ID, object{"name": fmt.Sprint(firstName(item.Name), "-", r.Noise.IntN(100))})
	})(s, r)
}

var removeTask = withItem("tasks", func(s *Simulation, _ *choice.Source, t named) error {
	return s.remove("tasks/" + t.ID)
})

var changeCopies = withItem("clients", func(s *Simulation, r *choice.Source, c named) error {
	return s.patch("clients/"+c.ID, object{"copies": r.Number("copies", 1, 3), "placement": placement(object{})})
})

// moveClient gives a client a single copy on a certain storage.
var moveClient = withItem("clients", func(s *Simulation, r *choice.Source, c named) error {
	to := pickOne(r, "storage", s.machines(world.Storage))
	return s.patch("clients/"+c.ID, object{"copies": 1, "placement": placement(object{"machine": to.Name})})
})

var hold = withBackup(func(s *Simulation, r *choice.Source, b *backup) error {
	return s.hold(b, time.Duration(r.Number("days", 2, 21))*day)
})

func (s *Simulation) hold(b *backup, length time.Duration) error {
	until := time.Now().Add(length).Round(time.Second)
	if until.Before(b.heldUntil) {
		return errNothing
	}

	err := s.patch("backups/"+b.ID, object{"hold": object{"until": until, "reason": "an audit"}})
	if err == nil {
		b.heldUntil = until
	}

	return err
}

var pin = withBackup(func(s *Simulation, _ *choice.Source, b *backup) error {
	wanted := !b.pinned
	err := s.patch("backups/"+b.ID, object{"pinned": wanted})
	b.pinned = wanted && err == nil // a request that failed may have arrived

	return err
})

var deleteBackup = withBackup(func(s *Simulation, _ *choice.Source, b *backup) error { return s.deleteBackup(b) })

// deleteBackup also tries it with protected backups, which must stay.
func (s *Simulation) deleteBackup(b *backup) error {
	err := s.remove("backups/" + b.ID)
	b.deleted = !b.protects() // a request that failed may have arrived

	return err
}

var extend = withItem("repositories", func(s *Simulation, _ *choice.Source, repo shownRepository) error {
	return s.post("repositories/"+repo.ID+"/extend", object{})
})

func reclaim(s *Simulation, r *choice.Source) error {
	return s.post("nodes/"+pickOne(r, "storage", s.machines(world.Storage)).Name+"/reclaim", object{})
}
