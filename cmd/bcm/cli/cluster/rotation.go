package cluster

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
)

// rotationStep describes the command for one step.
type rotationStep struct{ name, short, question string }

var rotationSteps = []rotationStep{
	{"rotate", "Make a new CA, and let all nodes trust it", "make a new CA, and revoke all unused join tokens"},
	{
		"switch", "Let the new CA sign all certificates",
		"switch to the new CA, so that browsers, proxies and scripts with only the old one can't connect",
	},
	{"finish", "Stop trusting the old CA", "refuse the old CA for good, and revoke all unused join tokens"},
	{"abort", "Go back by one stage", "take the last step of the rotation back"},
}

// stageAdvice says what a stage means, and what to do in it.
var stageAdvice = map[string]string{
	"none": "no rotation is under way",
	"trusting": "nodes learn the new CA. Give both certificates to browsers, proxies and scripts " +
		"(bcm operator ca pem), save a new recovery kit, and then run bcm operator ca switch",
	"switched": "the new CA signs. Save a new recovery kit, and then run bcm operator ca finish",
}

func authorityCommands(a *command.App) *cobra.Command {
	group := usage.Group("ca", "Replace the cluster's CA while backups run",
		command.Show(a, command.Object[client.CARotation]{
			Use:     "status",
			Short:   "Show the stage of the rotation, and which nodes it waits for",
			Request: command.Query(command.API.GetCARotation, nil),
			Fields:  rotationFields,
		}),
		&cobra.Command{
			Use:   "pem",
			Short: "Print the certificates of the CA",
			Args:  usage.Args(),
			RunE: func(cmd *cobra.Command, _ []string) error {
				ca, _, err := command.Decode[client.CA](a.API().GetCA(cmd.Context()))
				fmt.Fprint(cmd.OutOrStdout(), ca.Pem)

				return err
			},
		})

	for _, step := range rotationSteps {
		group.AddCommand(step.command(a))
	}

	return group
}

func rotationFields(a *command.App, r client.CARotation) []format.Field {
	var roots, holdups []string
	for _, root := range r.Roots {
		text := root.Fingerprint + ", until " + root.NotAfter.Format(time.DateOnly)
		if root.Signs {
			text += ", signs"
		}
		roots = append(roots, text)
	}

	for _, h := range r.Holdups {
		holdups = append(holdups, strings.TrimSpace(h.Node+" "+h.Reason))
	}
	if len(holdups) == 0 {
		holdups = []string{"no node"}
	}

	return []format.Field{
		{"Stage", r.Stage + ": " + stageAdvice[r.Stage]},
		{"Last step", a.Time(format.Value(r.Since))},
		{"Trusted", strings.Join(roots, "\n")},
		{"Next step", r.NextStep},
		{"It waits for", strings.Join(holdups, "\n")},
	}
}

func (s rotationStep) command(a *command.App) *cobra.Command {
	var yes, force, asJSON bool
	var wait time.Duration
	cmd := &cobra.Command{
		Use:   s.name,
		Short: s.short,
		Args:  usage.Args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := a.Confirm(cmd, yes, "%s", s.question); err != nil {
				return err
			}
			if err := s.awaitNodes(a, cmd, wait, force); err != nil {
				return err
			}

			body := client.CARotationStep{Step: s.name, Force: &force}
			data, err := command.Read(a.API().RotateCA(cmd.Context(), nil, body))
			if err != nil {
				return err
			}

			_, _ = command.Read(a.API().GetCARotation(cmd.Context(), nil)) // lets the stored session follow

			return command.PrintObject(a, cmd, asJSON, data, rotationFields)
		},
	}

	command.YesFlag(cmd, &yes)
	command.JSONFlag(cmd, &asJSON)
	cmd.Flags().BoolVar(&force, "force", false, "take the step although nodes other than managers are not ready")
	usage.DurationFlag(cmd.Flags(), &wait, "timeout", time.Minute, "how long to wait for nodes that are not ready")

	return cmd
}

// awaitNodes waits for a while until nothing holds the step up. The managers then name what still does.
func (s rotationStep) awaitNodes(a *command.App, cmd *cobra.Command, limit time.Duration, force bool) error {
	end, told := time.Now().Add(limit), false

	return a.Poll(cmd.Context(), cmd.ErrOrStderr(), func() (bool, error) {
		newest := &client.GetCARotationParams{Consistent: new(true)} // a manager may not know the last step yet
		r, _, err := command.Decode[client.CARotation](a.API().GetCARotation(cmd.Context(), newest))
		waits := slices.DeleteFunc(r.Holdups, func(h client.CAHoldup) bool { return force && h.Forceable })
		if err != nil || r.NextStep != s.name || s.name == string(fsm.BeginRotation) || len(waits) == 0 {
			return err == nil, err
		}

		if !told {
			told = true
			fmt.Fprintf(cmd.ErrOrStderr(), "waiting up to %v for %s, such as %s\n",
				limit, format.Plural(len(waits), "node"), format.Line(waits[0].Node))
		}

		return time.Now().After(end), nil
	})
}
