package cluster

import (
	"time"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/usage"
	"bcm/internal/textfile"
)

// maxGridFile is the size limit of a file for apply, in bytes.
const maxGridFile = 16 << 20

// applyTimeout is how long a manager may work on a file. It makes the changes one after the other.
const applyTimeout = time.Hour

func export(a *command.App) *cobra.Command {
	return &cobra.Command{
		Use:     "export",
		Short:   "Print settings, groups, schedules, clients, tasks, access lists and receivers as YAML",
		Example: "  bcm export >grid.yaml",
		Args:    usage.Args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			query := &client.ExportConfigParams{Consistent: new(true)}
			data, err := command.Read(a.API().ExportConfig(cmd.Context(), query))
			if err == nil {
				_, err = cmd.OutOrStdout().Write(data)
			}

			return err
		},
	}
}

func apply(a *command.App) *cobra.Command {
	var flags command.PlanFlags
	var file string
	var prune, asJSON bool

	cmd := &cobra.Command{
		Use:   "apply -f FILE",
		Short: "Make the grid match a file in the form of bcm export",
		Long: `Make the grid match a file in the form of bcm export. It shows the changes and asks first.
A file with a mistake changes nothing. Fields that an object lacks return to their defaults,
and sections that the file lacks stay as they are.`,
		Example: `  bcm apply -f grid.yaml --dry-run
  bcm apply -f grid.yaml --prune --yes`,
		Args: usage.Args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := usage.RequireFlags(cmd, "file"); err != nil {
				return err
			}

			text, err := readGridFile(cmd, file)
			if err != nil {
				return usage.Errorf("%v", err)
			}

			g, err := a.Grid()
			if err == nil {
				g, err = g.WithTimeout(applyTimeout)
			}
			if err != nil {
				return err
			}

			return a.ApplyPlan(cmd, flags, asJSON, func(dryRun *bool, digest *string) (command.Response, error) {
				return g.API.ApplyConfig(cmd.Context(), nil, client.ApplyInput{
					Yaml:   string(text),
					Prune:  &prune,
					DryRun: dryRun,
					Digest: digest,
				})
			})
		},
	}

	cmd.Flags().StringVarP(&file, "file", "f", "", `file to apply; "-" for standard input`)
	cmd.Flags().BoolVar(&prune, "prune", false, "also remove the objects that the file's sections don't have")
	flags.Add(cmd)
	command.JSONFlag(cmd, &asJSON)

	return cmd
}

func readGridFile(cmd *cobra.Command, file string) ([]byte, error) {
	if file == "-" {
		return textfile.ReadFrom(cmd.InOrStdin(), "standard input", maxGridFile)
	}
	return textfile.Read(file, maxGridFile)
}
