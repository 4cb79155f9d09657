package cluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"bcm/internal/advice"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/internal/bytesize"
	"bcm/internal/giveup"
)

// spaceRun is one call of bcm storage space.
type spaceRun struct {
	app                       *command.App
	cmd                       *cobra.Command
	storage, dir              string
	free, noWait, yes, asJSON bool

	space client.StorageSpace // the last answer
	data  []byte
	held  bool // the last giveUp has left some deleted data
}

func storageSpace(a *command.App) *cobra.Command {
	r := &spaceRun{app: a}
	cmd := &cobra.Command{
		Use:   "space STORAGE",
		Short: "Show where the space of a storage is, and free it",
		Long: `Show where the space of a storage is, and when each part will be free.

--free prunes its repositories at once. Each prune waits for the running backups of its
repository, and new runs wait for the prune. The bin stays; see "bcm backup empty-bin".

The storage keeps the pruned data for storage.keep_deleted, in case an attacker has deleted it.
--give-up ends that time. It works only on the storage's host, and needs no login. The data is
destroyed when the cluster has verified that all backups are whole without it.`,
		Example: `  bcm storage space storage-1
  bcm storage space storage-1 --free
  bcm storage space storage-1 --give-up /var/lib/bcm-agent/storage`,
		Args: usage.Args("STORAGE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			r.cmd, r.storage = cmd, args[0]
			return r.run()
		},
	}

	cmd.Flags().BoolVar(&r.free, "free", false, "prune the data of deleted backups now")
	cmd.Flags().BoolVar(&r.noWait, "no-wait", false, "with --free: only start the prunes")
	cmd.Flags().StringVar(&r.dir, "give-up", "", "destroy the deleted data in `DIR`, the storage.dir on this host")
	command.YesFlag(cmd, &r.yes)
	command.JSONFlag(cmd, &r.asJSON)

	return cmd
}

func (r *spaceRun) run() error {
	steps := []func() error{r.fetch, r.show}
	switch givesUp := r.cmd.Flags().Changed("give-up"); {
	case givesUp && r.dir == "":
		return usage.Errorf("--give-up is empty; name the storage.dir of %s", r.storage)
	case givesUp && (r.noWait || r.asJSON):
		return usage.Errorf("--give-up can't be combined with --no-wait or --json")
	case r.noWait && !r.free:
		return usage.Errorf("--no-wait needs --free")
	case givesUp && r.free:
		steps = []func() error{r.fetch, r.giveUp, r.freeInRounds, r.conclude}
	case givesUp:
		steps = []func() error{r.giveUp, r.checkNothingHeld}
	case r.free:
		steps = []func() error{r.prune, r.conclude}
	}

	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}

	return nil
}

func (r *spaceRun) fetch() (err error) {
	r.space, r.data, err = command.Decode[client.StorageSpace](
		r.app.API().GetNodeSpace(r.cmd.Context(), r.storage, nil))
	return err
}

const (
	maxRounds     = 20
	maxIdleRounds = 3 // a repository with volumes rewrites packs in one round, and deletes them in the next
)

// freeInRounds goes on while that helps: each round has the room that the last one has made.
func (r *spaceRun) freeInRounds() error {
	for round, idle := 0, 0; round < maxRounds && idle < maxIdleRounds; round++ {
		if err := r.prune(); err != nil {
			return err
		}

		before, _ := giveup.SizeOfData(r.dir) // giveUp reports an error
		err := r.giveUp()
		if err != nil || len(r.space.Problems) == 0 {
			return err
		}

		idle++
		if left, _ := giveup.SizeOfData(r.dir); left < before {
			idle = 0
		}
	}

	return nil
}

// prune starts the prunes, and waits until the storage has followed them.
func (r *spaceRun) prune() (err error) {
	ctx, errs := r.cmd.Context(), r.cmd.ErrOrStderr()
	r.space, r.data, err = command.Decode[client.StorageSpace](r.app.API().FreeNodeSpace(ctx, r.storage, nil))
	if err != nil || r.noWait {
		return err
	}

	refused, said := r.space.Problems, map[string]bool{}
	err = r.app.Poll(ctx, errs, func() (bool, error) {
		err := r.fetch()
		for _, step := range r.space.WaitsFor {
			if !said[step] {
				said[step] = true
				fmt.Fprintln(errs, "waiting for", format.Line(step))
			}
		}

		return len(r.space.WaitsFor) == 0, err
	})

	r.space.Problems = slices.Compact(slices.Sorted(slices.Values(slices.Concat(refused, r.space.Problems))))
	return err
}

func (r *spaceRun) giveUp() error {
	before, err := giveup.Size(r.dir)
	if err != nil {
		return fmt.Errorf("%w; run this as root on the host of %s, with its storage.dir. "+
			"A storage in a bucket can't give up data", err, r.storage)
	}

	err = r.app.Confirm(r.cmd, r.yes, "destroy %s of deleted data on %s, and also its released old copies, "+
		"with all that could undo an attack", bytesize.Format(before), r.storage)
	if err != nil {
		return err
	}

	if before > 0 {
		fmt.Fprintln(r.cmd.ErrOrStderr(), "waiting for the cluster to verify the backups")
	}

	err = giveup.Request(r.cmd.Context(), r.dir, r.storage)
	r.held = errors.Is(err, giveup.ErrHeld)
	if err != nil && !r.held {
		return err
	}

	left, err := giveup.Size(r.dir)
	r.say("%s has given up %s of deleted data", r.storage, bytesize.Format(max(0, before-left)))

	return err
}

// checkNothingHeld ends a call without a login, which can't ask the cluster for its reasons.
func (r *spaceRun) checkNothingHeld() error {
	r.sayOldCopiesGo()
	if !r.held {
		return nil
	}

	return usage.Unmetf("%s keeps some deleted data, because %v; "+
		"start the managers if they are away, or else see the reason with: bcm storage space %[1]s",
		r.storage, giveup.ErrHeld)
}

func (r *spaceRun) sayOldCopiesGo() {
	r.say("If it has released old copies, they go as soon as the current copies were read and found whole.")
}

func (r *spaceRun) conclude() error {
	if r.held {
		if err := r.fetch(); err != nil {
			return err
		}
		if len(r.space.Risks) == 0 {
			r.space.Risks = []string{"some deleted data stays, because " + giveup.ErrHeld.Error()}
		}
	}

	switch {
	case r.asJSON:
		if err := r.show(); err != nil {
			return err
		}
	case r.noWait:
		r.say("To follow the prunes: bcm storage space %s", r.storage)
	case r.dir == "" && len(r.space.Risks) == 0:
		r.say("The pruned data counts as deleted data now, which %s keeps for storage.keep_deleted.", r.storage)
		r.advise("deleted")
	}

	for _, p := range r.space.Parts {
		if p.Kind == "bin" && p.Bytes > 0 && !r.asJSON {
			r.advise(p.Kind)
		}
	}

	hasOldCopies := slices.ContainsFunc(r.space.Parts, func(p client.SpacePart) bool { return p.Kind == "old_copies" })
	if hasOldCopies && r.dir != "" {
		r.sayOldCopiesGo()
	}

	if reasons := slices.Concat(r.space.Risks, r.space.Problems); len(reasons) > 0 {
		return usage.Unmetf("not all space is free yet: %s", strings.Join(reasons, "; "))
	}

	return nil
}

func (r *spaceRun) show() error {
	if r.asJSON {
		return format.JSON(r.cmd.OutOrStdout(), json.RawMessage(r.data))
	}

	about := map[bool]string{true: "about "}
	err := command.Table(r.app, r.cmd, []format.Column[client.SpacePart]{
		{Title: "PART", Cell: func(p client.SpacePart) string { return p.Title }},
		{Title: "SIZE", AlignRight: true, Cell: func(p client.SpacePart) string {
			return about[p.Estimated] + bytesize.Format(p.Bytes)
		}},
		{Title: "UNTIL", Cell: func(p client.SpacePart) string {
			if p.Until == nil {
				return ""
			}
			return about[p.Estimated] + r.app.Time(*p.Until)
		}},
		{Title: "NOTE", Cell: func(p client.SpacePart) string { return p.Note }},
	}, r.space.Parts)

	r.say("")
	for _, line := range slices.Concat(r.space.Problems, r.space.Risks, r.space.WaitsFor) {
		r.say("%s", line)
	}

	for _, kind := range []string{"backups", "bin", "unpruned", "deleted"} {
		r.advise(kind)
	}

	return err
}

// advise prints the command that moves on a kind of part.
func (r *spaceRun) advise(kind string) {
	self := "bcm storage space " + advice.Quote(r.storage)
	r.say("%s", map[string]string{
		"backups":  "To delete a backup: bcm backup remove ID",
		"bin":      "To empty the bin: bcm backup empty-bin",
		"unpruned": "To prune now: " + self + " --free",
		"deleted":  "To free a disk's deleted data, on its host with its storage.dir: " + self + " --give-up DIR",
	}[kind])
}

func (r *spaceRun) say(text string, args ...any) {
	fmt.Fprintln(r.cmd.OutOrStdout(), format.Line(fmt.Sprintf(text, args...)))
}
