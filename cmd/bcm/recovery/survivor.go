package recovery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"bcm/agent"
	"bcm/cluster/raftstore"
	"bcm/cluster/transport"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/config"
	"bcm/cmd/bcm/datadir"
	"bcm/fsm"
	"bcm/fsm/machine"
	"bcm/fsm/table"
	"bcm/pki"
)

// recoverSurvivor makes a stopped manager the only one of its cluster.
func recoverSurvivor(cmd *cobra.Command, c config.Config, f recoverFlags) error {
	if _, err := raftstore.Load(c.DataDir); errors.Is(err, raftstore.ErrNoMember) {
		return noSurvivorError(c.DataDir)
	} else if err != nil {
		return err
	}

	if err := becomeOwner(c.DataDir); err != nil {
		return err
	}

	lock, err := agent.LockDir(c.DataDir)
	if errors.Is(err, agent.ErrLocked) {
		return fmt.Errorf("the manager in %s is running: stop it first", c.DataDir)
	}
	if err != nil {
		return err
	}
	defer lock.Unlock()

	id, err := datadir.Identity(c.DataDir)
	if err != nil {
		return err
	}
	if id == nil {
		return fmt.Errorf("%s has no identity: files are missing; recover another manager, or from a snapshot",
			c.DataDir)
	}

	s, err := raftstore.OpenSurvivor(c.DataDir, quietLogger(c))
	if err != nil {
		return err
	}

	out, err := promoteSurvivor(cmd, s, id, f.yes)
	if err = errors.Join(err, s.Close()); err != nil {
		return err
	}

	printNextSteps(cmd, c.DataDir, out)
	return nil
}

// noSurvivorError explains why a directory is not that of a manager.
func noSurvivorError(dir string) error {
	if _, err := os.Stat(dir); err != nil {
		return fmt.Errorf("there is no manager to recover: %w", err)
	}

	id, err := datadir.Identity(dir)
	if err == nil && id != nil && id.Cluster() != "" {
		return fmt.Errorf("%s is the directory of an agent: run this on the host of a manager", dir)
	}

	return fmt.Errorf(
		"%s is not the directory of a manager; after the loss of all managers, "+
			"add --snapshot and --secrets, or --kit, --storage-dir or --storage-config", dir)
}

func promoteSurvivor(
	cmd *cobra.Command,
	s *raftstore.Survivor,
	id *agent.Identity,
	yes bool,
) (out recoveredManager, err error) {
	v := s.State
	self, ok := v.Nodes.Get(s.Member.ID)
	if !ok {
		return out, fmt.Errorf(
			"manager %s is not a member of the cluster in its own state: "+
				"it had not finished joining, or was removed; recover another manager, or from a snapshot",
			s.Member.Name)
	}

	pin, err := pki.Pin(v.Setting(fsm.CACertificate))
	if err != nil {
		return out, err
	}

	out = recoveredManager{
		Manager:    *self,
		Removed:    managersExcept(v, self.ID),
		LastChange: v.At.Time(),
		JoinToken:  pki.NewToken(true, pin),
	}

	running := reachableManagers(cmd.Context(), id, out.Removed)
	voters := 0
	for _, m := range append(running, *self) {
		if slices.Contains(s.Voters, m.ID) {
			voters++
		}
	}

	if len(running) > 0 && voters > len(s.Voters)/2 {
		return out, fmt.Errorf(
			"nothing has to be recovered: with this manager, %d of %d are available, "+
				"which is a majority (running: %s). Start this manager. "+
				"To continue without the others nevertheless, stop them first",
			voters, len(s.Voters), nodeNames(running))
	}

	warnSurvivor(cmd.ErrOrStderr(), s, out, running)
	if err := command.New().Confirm(cmd, yes, "make %s the only manager of the cluster and remove the others: %s",
		self.Name, cmp.Or(nodeNames(out.Removed), "none")); err != nil {
		return out, err
	}

	out.State, err = s.Recover(machine.Recovery{
		Token: createJoinTokenCommand(out.JoinToken, len(out.Removed)),
		At:    table.At(time.Now()),
	})

	return out, err
}

// warnSurvivor explains what may be lost.
func warnSurvivor(w io.Writer, s *raftstore.Survivor, out recoveredManager, running []fsm.Node) {
	fmt.Fprintf(w, "The newest change that %s has is of %s.\n",
		out.Manager.Name, out.LastChange.Format(time.DateTime+" MST"))
	fmt.Fprint(w,
		"Later changes are lost if only the lost managers had them. "+
			"Changes that were still being made may take effect.\n"+
			"If another manager is left, run this command there too and answer n. "+
			"Then recover the manager with the newest change.\n")

	if !slices.Contains(s.Voters, out.Manager.ID) {
		fmt.Fprintf(w, "WARNING: %s was a non-voter: its state may be much older than that of the others.\n",
			out.Manager.Name)
	}
	if len(running) > 0 {
		fmt.Fprintf(w, "WARNING: still running: %s. Stop each of them now, and let it join again afterwards.\n",
			nodeNames(running))
	}
}

// reachableManagers lists the managers that can be reached.
func reachableManagers(ctx context.Context, id *agent.Identity, managers []fsm.Node) (running []fsm.Node) {
	const limit = 3 * time.Second
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()

	found := make(chan *fsm.Node)
	for _, m := range managers {
		go func() {
			if transport.IsManagerAt(ctx, id.Holder, m.ID, m.Addresses.Member) {
				found <- &m
				return
			}
			found <- nil
		}()
	}

	for range managers {
		if m := <-found; m != nil {
			running = append(running, *m)
		}
	}

	slices.SortFunc(running, func(a, b fsm.Node) int { return strings.Compare(a.Name, b.Name) })
	return running
}
