package cli

import (
	"slices"

	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/access"
	"bcm/cmd/bcm/cli/backup"
	"bcm/cmd/bcm/cli/bucket"
	"bcm/cmd/bcm/cli/cluster"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/notification"
	"bcm/cmd/bcm/cli/report"
	"bcm/cmd/bcm/cli/sesam"
	"bcm/cmd/bcm/cli/task"
)

// Commands returns the commands that talk to a grid. Their parent should be configured by
// usage.RequireSubcommand, print the error of Execute with usage.ReportError and exit with
// usage.ExitCode.
func Commands(a *command.App) []*cobra.Command {
	storage, server := cluster.StorageCommand(a), cluster.ServerCommand(a)
	storage.AddCommand(bucket.Command(a), backup.RepositoryCommand(a))
	server.AddCommand(task.MoveCommand(a))

	all := slices.Concat(access.Commands(a), backup.Commands(a), cluster.Commands(a),
		notification.Commands(a), report.Commands(a), sesam.Commands(a), task.Commands(a),
		[]*cobra.Command{storage, server})
	for _, cmd := range all {
		a.AddCompletion(cmd)
		a.AddFlags(cmd)
		addSynonyms(cmd)
	}

	return all
}

// synonyms are verbs that mean the same, so that nobody has to remember which one a noun has.
var synonyms = map[string]string{"add": "create", "create": "add"}

// addSynonyms lets the subcommands of a noun also run under the synonyms of their names.
func addSynonyms(noun *cobra.Command) {
	for _, verb := range noun.Commands() {
		if synonym, ok := synonyms[verb.Name()]; ok {
			verb.Aliases = append(verb.Aliases, synonym)
		}
	}
}
