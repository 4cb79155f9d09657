package backup

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/usage"
)

func backupVerify(a *command.App) *cobra.Command {
	cmd := verifyCommand(a, "backup", command.API.VerifyBackup)
	cmd.Annotations = command.ArgumentNouns{"BACKUP": "restorable backup"}
	cmd.Short = "Verify that the data of a backup is readable"
	return cmd
}

func repositoryVerify(a *command.App) *cobra.Command {
	cmd := verifyCommand(a, "repository", command.API.VerifyRepository)
	cmd.Short = "Verify that all data of a repository is readable"
	cmd.Long = `Verify that all data of a repository is readable. With --percent 0, only check that it is
complete. If data is missing or damaged, "bcm job show" of the verification lists the
backups that can't be restored completely.

If the primary storage has a bucket, this downloads the data. "bcm storage repository show" has the price
of reading all of it, as for a full scrub.`

	return cmd
}

// verifyCommand returns the command that verifies a backup or a repository.
func verifyCommand[P any](
	a *command.App,
	noun string,
	verify command.BodyMethod[P, client.VerificationInput],
) *cobra.Command {
	var r command.Output
	var node string
	var percent int
	var readers ReadersFlag
	var wait bool

	cmd := &cobra.Command{
		Use:  "verify " + strings.ToUpper(noun),
		Args: usage.Args(strings.ToUpper(noun)),
		RunE: func(cmd *cobra.Command, args []string) error {
			body := client.VerificationInput{
				Percent: command.Given(cmd, "percent", int64(percent)),
				Node:    command.Given(cmd, "node", node),
			}

			var err error
			if body.Readers, err = readers.Value(cmd); err != nil {
				return err
			}

			done := func(j command.Run) string {
				return fmt.Sprintf("%s %s is readable: %s", noun, args[0], j.Summary())
			}

			job := command.FollowedJob{
				Noun:  "verification",
				Ref:   args[0],
				Start: command.SendByRef(verify, body),
				Get:   command.ByRef(command.API.GetVerification),
			}

			return command.StartRun(a, cmd, job, wait, &r, done)
		},
	}

	f := cmd.Flags()
	f.IntVar(&percent, "percent", 100, "percentage of the file data to read; metadata is always read")
	f.StringVar(&node, "node", "", "backup manager to verify on (default: any)")
	readers.Add(cmd, "read the data")
	command.WaitFlag(cmd, &wait)
	command.FlagNoun(cmd, "node", "backup manager")
	r.Flags(cmd)

	return cmd
}
