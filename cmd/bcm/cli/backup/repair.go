package backup

import (
	"context"
	"errors"
	"fmt"

	"bcm/internal/advice"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

func repositoryRepair(a *command.App) *cobra.Command {
	p := repair{app: a}
	cmd := &cobra.Command{
		Use:   "repair REPOSITORY",
		Short: "Check all copies of a repository, and heal what can be healed",
		Long: `Read all copies of a repository, and verify its backups. Missing and damaged data is fetched
from the other copies, from old ones, and from the deleted data that storages still keep.

If something can't be healed, the command names it and asks whether to give it up. That ends
the alerts. Damaged backups stay, and a restore gets what is left of them.

Of a bucket, it reads a sample. If a restore, drill or verification has met damaged files, it
downloads everything.`,
		Example: "  bcm storage repository repair db-1",
		Args:    usage.Args("REPOSITORY"),
		RunE:    func(cmd *cobra.Command, args []string) error { return p.run(cmd, args[0]) },
	}

	cmd.Flags().BoolVarP(&p.yes, "yes", "y", false, "give up what can't be healed without asking")
	command.WaitFlag(cmd, &p.wait)
	p.output.Flags(cmd)

	return cmd
}

// repair is a run of that command.
type repair struct {
	app       *command.App
	output    command.Output
	yes, wait bool

	repository client.Repository // the last answer
	data       []byte
}

func (p *repair) run(cmd *cobra.Command, ref string) error {
	if err := p.start(cmd, ref, client.RepairInput{}); err != nil {
		return err
	}

	result := p.repository.Repair
	if result.MayGiveUp && p.app.Confirm(cmd, p.yes, "give up %s, which no storage can heal", result.Losses) == nil {
		if err := p.start(cmd, ref, client.RepairInput{GiveUp: &result.Id}); err != nil {
			return err
		}
	}

	return p.report(cmd)
}

// start starts a repair and waits for it, unless the flags say otherwise.
func (p *repair) start(cmd *cobra.Command, ref string, in client.RepairInput) (err error) {
	ctx, api := cmd.Context(), p.app.API()
	p.repository, p.data, err = command.Decode[client.Repository](api.RepairRepository(ctx, ref, nil, in))
	if err != nil || !p.wait {
		return err
	}

	started, shown := p.repository, ""
	err = p.app.Poll(ctx, cmd.ErrOrStderr(), func() (done bool, err error) {
		p.repository, p.data, err = command.Decode[client.Repository](api.GetRepository(ctx, started.Id, nil))
		now := format.Value(p.repository.Repair)
		if now.Status == "running" && now.Text != shown {
			shown = now.Text
			p.note(cmd, shown)
		}

		return now.FinishedAt != nil && p.repository.Index >= started.Index, err // a follower may lag
	})
	if errors.Is(err, context.Canceled) {
		p.note(cmd, "the repair continues in the background; see it with: bcm storage repository show "+
			advice.Quote(ref))
	}
	if err != nil {
		return err
	}

	for _, problem := range p.repository.Repair.Problems {
		p.note(cmd, "problem: "+problem)
	}
	for _, backup := range p.repository.Repair.DamagedBackups {
		p.note(cmd, "damaged: backup "+backup)
	}

	return nil
}

func (p *repair) note(cmd *cobra.Command, text string) {
	if !p.output.Quiet {
		fmt.Fprintln(cmd.ErrOrStderr(), format.Line(text))
	}
}

func (p *repair) report(cmd *cobra.Command) error {
	name, result := p.repository.Name, p.repository.Repair
	if result.Status == "running" {
		return p.output.Write(cmd, p.data, "the repair has started; see it with: bcm storage repository show %s",
			advice.Quote(name))
	}

	err := p.output.Write(cmd, p.data, "repository %s: %s (%s fetched)",
		name, result.Text, format.Plural(result.Fetched, "blob"))
	switch {
	case err != nil || result.Status == "intact":
		return err
	case result.MayGiveUp:
		return usage.Unmetf("nothing was given up; run new backups, which may store the missing data again, " +
			"then repair again. If they fail, or to accept the loss, add --yes")
	}

	return usage.Unmetf("repository %s is not known to be intact; solve the problems, then repair it again", name)
}

// repairLine describes the last repair of a repository, which may be nil.
func repairLine(a *command.App, r *client.Repair) string {
	switch {
	case r == nil:
		return ""
	case r.FinishedAt == nil:
		return "running: " + r.Text
	}

	return a.Ago(*r.FinishedAt) + ": " + r.Text
}
