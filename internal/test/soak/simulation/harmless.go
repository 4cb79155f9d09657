package simulation

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"bcm/internal/test/soak/choice"
	"bcm/internal/test/soak/world"
)

// harmlessEvents need no person. Only a weekend without backups is worth a message, and one that it is over.
var harmlessEvents = map[string]action{
	"rolling-restart": harmless(restartManagers),
	"reboots":         harmless(rebootThree),
	"crowd":           harmless(sendCrowd),
	"leader-cable":    harmless(pullLeadersCable),
	"five-managers":   harmless(growAndShrink),
	"retire-storage":  harmless(retireStorage),
	"retire-server":   harmless(retireServer),
	"renumber":        harmless(renumber),
	"all-off":         harmless(switchAllOff),
	"move-manager":    harmless(moveOnlyManager),
	"laptop-sleeps":   harmless(letLaptopSleep),
	"laptop-weekend":  harmless(switchLaptopOff, "alert", "resolved"),
}

const (
	weekend = 63 * time.Hour

	// messageTime is longer than the grid holds back any message.
	messageTime = 6 * time.Minute
)

// harmless returns a step that judges an event in a grid without faults. The event must send only the
// given types of messages, and leave a healthy grid without any further command.
func harmless(event action, want ...string) action {
	return func(s *Simulation, r *choice.Source) error {
		if len(s.faults) > 0 || len(s.damage) > 0 {
			return errUnhealthy
		}

		err := s.addReceiver()
		if err == nil {
			err = event(s, r)
		}
		if err != nil {
			return Quiet.broken("a harmless event fails: %v", err)
		}

		time.Sleep(messageTime)
		if err := errors.Join(s.checkNoAlerts(), s.checkNodes(), s.checkHealth()); err != nil {
			return Quiet.broken("after a harmless event, %v", err)
		}

		got := s.receiver.Take()
		s.note("messages: %v", got)
		if !slices.EqualFunc(got, want, func(m world.Message, kind string) bool { return m.Type == kind }) {
			return Quiet.broken("a harmless event has sent %v instead of %q", got, want)
		}

		return nil
	}
}

func (s *Simulation) addReceiver() (err error) {
	if s.receiver != nil {
		return nil
	}
	if s.receiver, err = world.StartReceiver(); err != nil {
		return err
	}

	return s.post("receivers?untested", object{"name": "ops", "type": "webhook", "url": s.receiver.URL})
}

func restartManagers(s *Simulation, _ *choice.Source) (err error) {
	for _, m := range s.machines(world.Manager) {
		restart(m)
		err = errors.Join(err, s.awaitStart())
	}

	return err
}

func rebootThree(s *Simulation, r *choice.Source) error {
	for _, role := range []world.Role{world.Manager, world.BackupManager, world.Storage} {
		m := s.pickMachine(r, role)
		if r.OneIn(2, "kill") {
			m.Kill()
		} else {
			m.ShutDown()
		}

		defer m.Start()
	}

	time.Sleep(50 * time.Second)

	return nil
}

func pullLeadersCable(s *Simulation, _ *choice.Source) error {
	busy := s.busyMachines()
	for _, m := range s.machines(world.Manager) {
		if busy[m.Name] == "leader" {
			plugIn, err := m.Unplug()
			time.Sleep(25 * time.Second)

			return errors.Join(err, plugIn())
		}
	}

	return errNothing
}

// addMachines lets new machines join.
func (s *Simulation) addMachines(role world.Role, n int) error {
	for range n {
		s.added++
		m, err := s.world.Add(fmt.Sprint("host", s.added), role, false)
		if err != nil {
			return err
		}
		if err := s.replace(m); err != nil {
			return err
		}
	}

	time.Sleep(20 * time.Second) // for the votes

	return s.trust("")
}

// removeMachines removes running nodes, and switches their machines off for good.
func (s *Simulation) removeMachines(all ...*world.Machine) error {
	for _, m := range all {
		if err := s.command("node", "remove", m.Name, "--force", "--yes"); err != nil {
			return err
		}

		time.Sleep(10 * time.Second)
		s.world.Remove(m)
		if err := s.trust(""); err != nil {
			return err
		}
	}

	return nil
}

func growAndShrink(s *Simulation, r *choice.Source) error {
	if err := errors.Join(s.addMachines(world.Manager, 2), s.awaitStart()); err != nil {
		return err
	}

	return s.removeMachines(s.machines(world.Manager)[r.Number("stay-before", 0, 3):][:2]...)
}

func moveOnlyManager(s *Simulation, _ *choice.Source) error {
	old := s.machines(world.Manager)

	// The operator knows that one manager is few.
	return errors.Join(s.removeMachines(old[1:]...),
		s.command("alert", "silence", "single_manager", "cluster", "--for", "1h"),
		s.addMachines(world.Manager, 1), s.removeMachines(old[0]), s.backUpAll(),
		s.addMachines(world.Manager, 2))
}

func retireStorage(s *Simulation, r *choice.Source) error {
	m := pickOne(r, "disk", s.disks())
	err := errors.Join(s.addMachines(world.Storage, 1), s.post("nodes/"+m.Name+"/drain", nil),
		await(quietTime, func() error { return s.checkDrained(m) }))
	if err != nil {
		return err
	}

	return s.removeMachines(m)
}

func retireServer(s *Simulation, _ *choice.Source) error {
	err := errors.Join(s.startServers(), s.resendPasswords())
	time.Sleep(time.Minute)
	clear(s.passwords)
	for _, one := range s.servers { // no task backs up the servers themselves, which bcm status would report
		err = errors.Join(err, s.command("client", "update", one.Name+"/"+one.Name, "--retired"))
	}

	return errors.Join(err, s.command("node", "mode", "sesam1", "standalone"),
		s.command("node", "remove", "sesam1", "--yes"),
		s.servers[0].control(http.MethodPost, "api/users/delete", "admin", nil)) // a namesake, if the server returns
}

// renumber gives all machines other addresses. The operator must enter the new addresses of SEP sesam servers.
func renumber(s *Simulation, _ *choice.Source) error {
	err := errors.Join(s.world.Renumber(), s.trust(""))
	for _, one := range s.servers {
		err = errors.Join(err, await(time.Minute, func() error {
			known, err := list[object](s, "nodes", "q="+one.Name)
			if err != nil || len(known) == 0 { // it is retired
				return err
			}

			return s.command("node", "update", one.Name, "--address", one.url())
		}))
	}

	return err
}

// switchAllOff starts the managers some minutes before the other machines on Monday.
func switchAllOff(s *Simulation, r *choice.Source) error {
	for _, m := range slices.Backward(s.world.Machines) {
		m.ShutDown()
		defer m.Start()
	}

	s.world.Clock.Skip(weekend)
	for _, m := range s.machines(world.Manager) {
		m.Start()
	}

	time.Sleep(time.Duration(r.Number("minutes", 1, 3)) * time.Minute)

	return nil
}

// startLaptop gives the first client an agent of its own when a step first needs it.
func (s *Simulation) startLaptop() (err error) {
	if s.laptop != nil {
		return nil
	}
	if s.laptop, err = s.world.Add("laptop", world.Client, false); err != nil {
		return err
	}

	err = errors.Join(s.enrol("client1", s.laptop), s.backUpAll())
	s.settle() // a copy that runs during a leap of the clock would seem to hang

	return err
}

// letLaptopSleep makes the laptop miss one scheduled backup.
func letLaptopSleep(s *Simulation, _ *choice.Source) error {
	if err := s.startLaptop(); err != nil {
		return err
	}

	wake, err := s.laptop.Freeze()
	if err != nil {
		return err
	}

	err = s.pass(23 * time.Hour)
	time.Sleep(messageTime)

	return errors.Join(err, s.checkNoAlerts(), s.command("status"), wake())
}

func switchLaptopOff(s *Simulation, _ *choice.Source) error {
	if err := s.startLaptop(); err != nil {
		return err
	}

	return s.laptop.RestartAfter(func() error {
		err := s.pass(weekend)
		time.Sleep(messageTime)
		s.show("status")
		s.show("alert", "list")

		return err
	})
}
