package cluster

import (
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/internal/backoff"
)

func stateCopiesShow(a *command.App) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "show",
		Short: "Show the last copy of the state and the last recovery rehearsal; exits with 3 if either failed",
		Args:  usage.Args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			s, data, err := command.Decode[client.StateCopies](a.API().GetStateCopies(cmd.Context(), nil))
			if err != nil {
				return err
			}
			if err := command.PrintObject(a, cmd, asJSON, data, stateCopiesFields); err != nil {
				return err
			}
			if s.Status == "failing" {
				return usage.Unmetf("%s", *s.Problem)
			}

			return nil
		},
	}

	command.JSONFlag(cmd, &asJSON)
	return cmd
}

func stateCopiesFields(a *command.App, s client.StateCopies) []format.Field {
	instant := func(t *time.Time) string {
		if t == nil {
			return "never"
		}
		return a.Time(*t)
	}

	fields := []format.Field{
		{"Status", s.Status},
		{"Passphrase set", instant(s.PassphraseAt)},
		{"Copied", intervalText(s.Every)},
		{
			Name: "Kept",
			Value: fmt.Sprintf("the newest %d, and one a day for %s",
				s.KeepLast, format.Plural(int(s.KeepDaily), "day")),
		},
		{"Rehearsed", intervalText(s.RehearseEvery)},
	}
	if c := s.Newest; c != nil {
		fields = append(fields, format.Field{"Newest copy", a.Time(c.StoredAt)}, format.Field{"Name", c.Name},
			format.Field{"Size", format.Size(c.Bytes)}, format.Field{"Storages", strings.Join(c.Storages, ", ")})
	}
	if s.CopyError != nil {
		fields = append(fields, format.Field{"Last attempt", *s.CopyError})
	}

	if r := s.Rehearsal; r != nil {
		result := "a manager can be recovered"
		if r.Error != nil {
			result = "failed: " + *r.Error
		}
		fields = append(fields, format.Field{"Last rehearsal", a.Time(r.At)}, format.Field{"Result", result})
	}

	return fields
}

func stateCopiesSet(a *command.App) *cobra.Command {
	var s struct {
		file, every, rehearse string
		last, daily           int
		json                  bool
	}

	cmd := &cobra.Command{
		Use:   "set",
		Short: "Set the passphrase for copies of the state, or change their schedule",
		Long: `Set the passphrase that encrypts the copies of the cluster's state, and start making
copies. The command asks for it twice, and it never leaves this machine. The cluster can
be recovered with the passphrase and the directory of one storage. Existing copies keep
their old passphrase.

If only other flags are set, the passphrase stays as it is.`,
		Example: "  bcm operator state-copies set\n  bcm operator state-copies set --every 30m --keep-last 48",
		Args:    usage.Args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			body := client.StateCopiesChange{
				KeepLast:  command.Given(cmd, "keep-last", int64(s.last)),
				KeepDaily: command.Given(cmd, "keep-daily", int64(s.daily)),
			}

			err := setDurations(cmd, "1h", []durationFlag{
				{"every", s.every, &body.Every},
				{"rehearse-every", s.rehearse, &body.RehearseEvery},
			})
			if err != nil {
				return err
			}

			if body == (client.StateCopiesChange{}) || cmd.Flags().Changed("passphrase-file") {
				key, err := newKey(a, cmd, s.file)
				if err != nil {
					return err
				}

				body.Key = &client.StateKeyInput{
					Recipient: key.Recipient,
					Identity:  key.Identity,
					Secret:    key.Secret(),
				}
			}

			data, err := command.Read(a.API().ChangeStateCopies(cmd.Context(), nil, body))
			if err != nil {
				return err
			}

			return command.PrintObject(a, cmd, s.json, data, stateCopiesFields)
		},
	}

	passphraseFlag(cmd, &s.file)
	f := cmd.Flags()
	f.StringVar(&s.every, "every", "", "how often the state is copied")
	f.IntVar(&s.last, "keep-last", 0, "number of newest copies to keep")
	f.IntVar(&s.daily, "keep-daily", 0, "number of days to keep the newest copy of each day")
	f.StringVar(&s.rehearse, "rehearse-every", "", "how often a recovery is rehearsed")
	command.JSONFlag(cmd, &s.json)

	return cmd
}

func stateCopiesOff(a *command.App) *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use:   "off",
		Short: "Stop copying the state and delete the passphrase's key; existing copies stay",
		Args:  usage.Args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := a.Confirm(cmd, yes, "stop copying the cluster's state"); err != nil {
				return err
			}

			body := client.StateCopiesChange{Off: new(true)}
			if _, err := command.Read(a.API().ChangeStateCopies(cmd.Context(), nil, body)); err != nil {
				return err
			}

			fmt.Fprintln(cmd.OutOrStdout(), "the cluster's state is no longer copied")
			return nil
		},
	}

	command.YesFlag(cmd, &yes)
	return cmd
}

func stateCopiesCopy(a *command.App) *cobra.Command {
	return stateCopiesAction(a, "copy", "Copy the state to the storages now",
		func(s client.StateCopies) (string, string) {
			if s.Newest == nil {
				return "", format.Value(s.CopyError)
			}
			return fmt.Sprintf("copy %s is stored on %s",
				s.Newest.Name, strings.Join(s.Newest.Storages, ", ")), format.Value(s.CopyError)
		})
}

func stateCopiesRehearse(a *command.App) *cobra.Command {
	return stateCopiesAction(a, "rehearse", "Rehearse a recovery from the newest copy now",
		func(s client.StateCopies) (string, string) {
			if s.Rehearsal == nil {
				return "", ""
			}
			return fmt.Sprintf("a manager can be recovered from copy %s (rehearsed at %s)",
				s.Rehearsal.Copy, s.Rehearsal.At.Format(time.RFC3339)), format.Value(s.Rehearsal.Error)
		})
}

// stateCopiesAction returns a command that has the leader do something now and waits until it
// is done. result returns the message for success, or the error.
func stateCopiesAction(
	a *command.App,
	action, short string,
	result func(client.StateCopies) (done, failure string),
) *cobra.Command {
	return &cobra.Command{
		Use:   action,
		Short: short,
		Args:  usage.Args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			body := client.StateCopiesChange{
				Copy:     command.Optional(action == "copy"),
				Rehearse: command.Optional(action == "rehearse"),
			}

			s, _, err := command.Decode[client.StateCopies](a.API().ChangeStateCopies(cmd.Context(), nil, body))
			for err == nil && isPending(s, action) {
				if err := backoff.Sleep(cmd.Context(), a.PollInterval); err != nil {
					return err
				}

				s, _, err = command.Decode[client.StateCopies](a.API().GetStateCopies(cmd.Context(), nil))
			}

			if err != nil {
				return err
			}

			done, failure := result(s)
			if failure != "" {
				return fmt.Errorf("%s: %s", action, failure)
			}

			fmt.Fprintln(cmd.OutOrStdout(), format.Line(done))
			return nil
		},
	}
}

// isPending reports whether the leader has yet to carry out an action: "copy" or "rehearse".
func isPending(s client.StateCopies, action string) bool {
	if action == "copy" {
		return s.CopyWanted
	}

	return s.RehearsalWanted
}
