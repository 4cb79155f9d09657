package simulation

import (
	"context"
	"errors"
	"net/http"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"bcm/internal/test/soak/choice"
	"bcm/internal/test/soak/world"
)

// mountSource gives a source its share or its local disk.
func (s *Simulation) mountSource(src *source) (err error) {
	if src.host == nil {
		src.shared, src.direct, err = s.world.NewShare(src.task)
		src.root = src.shared

		return err
	}

	src.shared, src.direct, err = src.host.NewDisk(src.task)
	src.root = filepath.Join(s.world.LocalPath(), src.task)

	return err
}

// imitate gives a machine a disk at the path of a source, whose files differ too little to look suspicious.
func imitate(src *source, m *world.Machine) (tree, error) {
	const script = `cp -a "$0" "$1" && echo "$2" > "$1/files/hostname"`

	dir, _, err := m.NewDisk(src.task)
	if err != nil {
		return nil, err
	}

	cmd := exec.CommandContext(context.Background(), "sh", "-c", script, src.path(""), dir, m.Name)
	if err := cmd.Run(); err != nil {
		return nil, err
	}

	return readTree(filepath.Join(dir, "files"))
}

// localSource returns the source on the disk of a backup manager or of an enrolled client, with a new backup.
// It stays for the later steps.
func (s *Simulation) localSource(r *choice.Source, role world.Role) (src *source, err error) {
	for _, known := range s.sources {
		if known.host != nil && known.host.Role == role {
			src = known
		}
	}

	if src == nil {
		if src, err = s.addLocalSource(r, role); err != nil {
			return nil, err
		}
	}

	s.settle()
	return src, s.backUpSource(src)
}

func (s *Simulation) addLocalSource(r *choice.Source, role world.Role) (src *source, err error) {
	s.state = nil // it wouldn't know where the files are
	clear(s.images)

	host := s.pickMachine(r, world.BackupManager)
	if role == world.Client {
		host, err = s.world.Add("web", role, false)
	}
	if err == nil {
		src, err = s.addSource(r, 1, host)
	}
	if err != nil {
		return nil, err
	}

	for _, m := range s.machines(world.BackupManager) {
		if m != host {
			_, failure := imitate(src, m)
			err = errors.Join(err, failure)
		}
	}

	err = errors.Join(err, s.addTask(src))
	if err != nil || role != world.Client {
		return src, err
	}

	return src, s.enrol(src.client, host)
}

// enrol makes a machine the agent of a client.
func (s *Simulation) enrol(client string, m *world.Machine) error {
	var out struct{ Token string }
	path, request := "/v1/clients/"+client+"/enroll", object{"node": m.Name}
	if err := s.api.Ask(context.Background(), http.MethodPost, path, request, &out); err != nil {
		return err
	}

	return errors.Join(s.joinWith(m, out.Token), s.awaitStart())
}

func (s *Simulation) backUpSource(src *source) error {
	tasks, err := list[named](s, "tasks", "q="+src.task)
	if len(tasks) == 0 {
		return errors.Join(err, errNothing)
	}

	_, err = s.run("backups", "backups", object{"task": tasks[0].ID})
	return errors.Join(err, s.observe())
}

// stopHost starts a task on local files while their machine is off. No other one may step in.
func stopHost(s *Simulation, r *choice.Source) (fault, error) {
	src, err := s.localSource(r, world.BackupManager)
	if err != nil {
		return fault{}, err
	}

	err = src.host.RestartAfter(func() error {
		s.note("without %s: %v", src.host.Name, s.backUpSource(src))
		before, _ := s.unfinished() // without a leader, nothing is promised

		return errors.Join(s.judgeWaiting(before), s.judgeClient(src))
	})

	return fault{}, errors.Join(err, s.awaitStart())
}

// cloneHost lets a clone with other files run in place of a machine. Then the original returns, and must get its
// node back while the clone still runs.
func cloneHost(s *Simulation, r *choice.Source) (fault, error) {
	src, err := s.localSource(r, choice.Of(r, "role", world.Client, world.BackupManager))
	if err != nil {
		return fault{}, err
	}

	s.note("cloning %s", src.host.Name)
	src.host.ShutDown()
	defer src.host.Start()

	clone, err := src.host.Clone()
	if err == nil {
		src.cloneFiles, err = imitate(src, clone)
	}
	if err != nil {
		return fault{}, err
	}

	clone.Start()
	defer clone.Kill()

	time.Sleep(time.Minute)
	err = errors.Join(s.backUpSource(src), s.judgeClient(src), awaitPromise(Spoken, func() error {
		alerts, err := s.alerts()
		if !slices.ContainsFunc(alerts, func(a shownAlert) bool { return a.Kind == "node_copied" }) {
			return errors.Join(err, errors.New("no alert tells of the clone of "+src.host.Name))
		}
		return nil
	}))

	src.cloneFiles = nil
	src.host.Start()

	return fault{}, errors.Join(err, s.awaitStart(), s.backUpSource(src), s.judgeClient(src))
}
