package simulation

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"time"

	"bcm/internal/test/soak/choice"
	"bcm/internal/test/soak/world"
)

// savedState is what the model knew when the cluster's state was saved.
type savedState struct {
	kit        bool // it is a recovery kit, and not a snapshot
	hasServer  bool
	healed     int
	backups    map[*backup]backup
	faults     []*fault
	retentions map[*source][]retention
}

func (s *Simulation) passphrase() string { return filepath.Join(s.world.Root, "password") }

func (s *Simulation) stateFile() string { return filepath.Join(s.world.Root, "state") }

func copyState(s *Simulation, _ *choice.Source) error {
	return errors.Join(s.command("operator", "state-copies", "set", "--passphrase-file", s.passphrase()),
		s.command("operator", "state-copies", "copy"))
}

// olderState returns an action that saves the state, and the next time goes back to it.
func olderState(kit bool) action {
	return func(s *Simulation, _ *choice.Source) error {
		if err := s.observe(); err != nil {
			return err
		}

		switch {
		case s.state == nil:
			return s.saveState(kit)
		case s.hasFault(func(m *world.Machine) bool { return m.Role == world.Manager }):
			return errUnhealthy
		case s.state.kit && slices.ContainsFunc(s.faults, func(f *fault) bool { return f.splits }):
			return errUnhealthy // the new managers could not join
		}

		defer s.goBack()
		if !s.state.kit {
			return s.command("operator", "snapshot", "restore", s.stateFile())
		}

		return s.recoverFirstManager("--kit", s.stateFile(), "--passphrase-file", s.passphrase(), "--name", "manager1")
	}
}

func (s *Simulation) saveState(kit bool) error {
	servers, err := list[named](s, "nodes", "q=sesam1")
	if err != nil {
		return err
	}

	saved := &savedState{
		kit:        kit,
		hasServer:  len(servers) > 0,
		healed:     s.healed,
		backups:    map[*backup]backup{},
		faults:     slices.Clone(s.faults),
		retentions: map[*source][]retention{},
	}
	for _, src := range s.sources {
		saved.retentions[src] = slices.Clone(src.retentions)
	}
	for _, b := range s.backups {
		saved.backups[b] = *b
	}

	args := []string{"operator", "snapshot", "save", s.stateFile()}
	if kit {
		args = []string{"operator", "recovery-kit", s.stateFile(), "--passphrase-file", s.passphrase()}
	}

	if err := errors.Join(os.RemoveAll(s.stateFile()), s.command(args...)); err != nil {
		return err
	}

	s.state = saved
	return nil
}

// goBack tells the model that the saved state is in effect again.
func (s *Simulation) goBack() {
	s.wentBack, s.healed = true, s.state.healed

	running := map[*source]bool{}
	for _, b := range s.backups {
		running[b.source] = running[b.source] || !b.ended()
	}

	for _, b := range s.backups {
		// It may have expired since the last look, by a shorter retention or the end of another backup.
		isDue := s.reasonToStay(b) == "" && !b.unlisted
		b.excused = b.excused || isDue || running[b.source] && !b.protects() && time.Since(b.seenAt) > day
	}

	for _, b := range s.backups {
		before, known := s.state.backups[b]
		b.goBackTo(before, known)
	}

	for src, before := range s.state.retentions {
		src.retentions = append(src.retentions, before...)
	}

	for _, f := range s.state.faults {
		if f.inState && !slices.Contains(s.faults, f) {
			s.faults = append(s.faults, f)
		}
	}

	for _, f := range s.faults {
		f.harmless = f.harmless || f.server != nil && !s.state.hasServer
	}

	for _, c := range s.serverClients {
		c.wentBack = true
	}

	s.state, s.spreads = nil, nil
	clear(s.passwords)
}

// goBackTo undoes what has happened to a backup since the state was saved.
func (b *backup) goBackTo(before backup, known bool) {
	b.excused = b.excused || b.deleted // the older state may list it although its data is pruned

	switch {
	case known && !before.ended(): // it may run again
		before.excused, before.exposed = b.excused, b.exposed
		*b = before
	case known && before.protection != b.protection:
		b.protection = protection{}
	case (!known || before.unlisted) && b.good():
		b.unlisted = true
		b.stranded = b.stranded || !b.now.BinUntil.IsZero()
	}

	b.deleted = b.deleted || before.deleted || before.Status == "deleted"
	b.binUntil, b.sparedUntil = time.Time{}, before.sparedUntil
	b.now = shownRun{}
}

// loseManagers destroys two managers, and goes on with the first.
func loseManagers(s *Simulation, _ *choice.Source) (fault, error) {
	time.Sleep(2 * time.Second) // the newest changes may be lost
	return fault{}, s.recoverFirstManager()
}

// recoverFirstManager destroys the other managers, and with arguments also the first. It runs
// "bcm manager recover" there, and lets empty managers join.
func (s *Simulation) recoverFirstManager(args ...string) error {
	managers := s.machines(world.Manager)
	first := managers[0]
	clear(s.images)

	var err error
	for _, m := range managers {
		m.Kill()
		if m != first || len(args) > 0 {
			err = errors.Join(err, world.Erase(m.DataDir))
		}
	}

	err = errors.Join(err, first.Configure(""),
		s.command(append([]string{"manager", "recover", "--yes", "--config", first.Config()}, args...)...))
	first.Start()

	for _, m := range managers[1:] {
		err = errors.Join(err, s.replace(m))
	}
	if err != nil {
		return Healed.broken("the recovery of the managers fails: %v", err)
	}

	return nil
}
