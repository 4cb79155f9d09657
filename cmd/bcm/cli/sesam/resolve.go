package sesam

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

// resolver has the flags of "server sync resolve".
type resolver struct {
	command.Output
	take          string
	link, local   []string
	all, dry, yes bool
}

func syncResolve(a *command.App) *cobra.Command {
	var r resolver
	cmd := &cobra.Command{
		Use:   "resolve KIND [NAME...]",
		Short: "Resolve conflicts: link namesakes, keep them apart, or take one origin's version",
		Long: `Resolve conflicts about objects of one kind: user, group, external-group, credential or acl.

--link says that a server's account belongs to the cluster's user of that name. It keeps
its groups and its password. --local leaves it to the server. --take chooses
the data that the cluster and its managed servers get; it links no user or group.

The command first shows who gains or loses access, and asks; a script needs --yes. For
--take with one name, it asks only if somebody loses access.`,
		Example: `  bcm server sync resolve user mueller --link sesam-2
  bcm server sync resolve user admin monitor --local sesam-2
  bcm server sync resolve user --all --link '*' --dry-run
  bcm server sync resolve user ada --take sesam-1
  bcm server sync resolve acl clients/web-1 --take cluster`,
		Args: usage.Args("KIND", "[NAME...]"),
		RunE: func(cmd *cobra.Command, args []string) error { return r.run(a, cmd, args[0], args[1:]) },
	}

	f := cmd.Flags()
	f.StringVar(&r.take, "take", "", "origin with the right version: cluster, or the name of a server")
	f.StringArrayVar(&r.link, "link", nil, "server whose object is the cluster's, or '*' for all; repeatable")
	f.StringArrayVar(&r.local, "local", nil, "server that keeps its own object, or '*' for all; repeatable")
	f.BoolVar(&r.all, "all", false, "decide about all objects of the kind that wait for it")
	f.BoolVar(&r.dry, "dry-run", false, "show what would change without doing it")

	for _, flag := range []string{"take", "link", "local"} {
		command.FlagNoun(cmd, flag, "server")
	}

	command.YesFlag(cmd, &r.yes)
	r.Flags(cmd)
	return cmd
}

func (r *resolver) run(a *command.App, cmd *cobra.Command, kind string, names []string) error {
	if min(len(r.take), 1)+min(len(r.link), 1)+min(len(r.local), 1) != 1 {
		return usage.Errorf("%s needs exactly one of --take ORIGIN, --link SERVER and --local SERVER",
			cmd.CommandPath())
	}
	if r.all == (len(names) > 0) {
		return usage.Errorf("%s needs NAME or --all, but not both", cmd.CommandPath())
	}

	body := client.ConflictDecision{
		Kind:   kind,
		Take:   r.take,
		Link:   command.Given(cmd, "link", r.link),
		Local:  command.Given(cmd, "local", r.local),
		All:    command.Given(cmd, "all", r.all),
		DryRun: command.Given(cmd, "dry-run", r.dry),
	}
	if len(names) == 1 {
		body.Name = names[0]
	} else if !r.all {
		body.Names = &names
	}

	isSingleTake := r.take != "" && len(names) == 1
	asked, err := r.confirm(a, cmd, &body, isSingleTake)
	if err != nil {
		return err
	}

	answer, data, err := command.Decode[client.ConflictAnswer](a.API().ResolveConflict(cmd.Context(), nil, body))
	printsText := !r.JSON && !r.Quiet
	showsChanges := printsText && !asked // the question has shown them already
	if err == nil && showsChanges {
		err = writeResolution(cmd.OutOrStdout(), answer)
	}

	if !r.JSON && !r.Quiet {
		data = nil // the people are printed already
	}

	switch {
	case err != nil:
		return err
	case r.dry:
		return r.Write(cmd, data, "this would %s; nothing was changed", r.describe(answer))
	case isSingleTake && answer.Notes == nil:
		return r.Write(cmd, data, "%s %s now has the version of %s", kind, names[0], r.take)
	case answer.Decided == nil && !isSingleTake:
		return r.Write(cmd, data, "nothing was decided; see \"bcm server sync conflicts\"")
	}

	return r.Write(cmd, data, "decided to %s", r.describe(answer))
}

// confirm shows a dry run and asks, with onlyForLosses only if somebody loses access. It binds the request to the
// changes of the dry run.
func (r *resolver) confirm(
	a *command.App, cmd *cobra.Command, body *client.ConflictDecision, onlyForLosses bool,
) (asked bool, err error) {
	if r.dry || r.yes {
		return false, nil
	}

	trial := *body
	trial.DryRun = new(true)
	answer, _, err := command.Decode[client.ConflictAnswer](a.API().ResolveConflict(cmd.Context(), nil, trial))
	if err != nil {
		return false, err
	}

	body.Digest = answer.Digest
	if onlyForLosses && !hasLosses(format.Value(answer.People)) {
		return false, nil
	}
	if err := writeResolution(cmd.ErrOrStderr(), answer); err != nil {
		return false, err
	}

	return true, a.Confirm(cmd, answer.Decided == nil, "%s", r.describe(answer))
}

func (r *resolver) describe(answer client.ConflictAnswer) string {
	n := len(format.Value(answer.Decided))
	onServers := format.Plural(n, strings.Replace(answer.Kind, "user", "account", 1))

	switch {
	case len(r.link) > 0:
		return "link " + onServers
	case len(r.local) > 0:
		return "keep " + onServers + " out of the cluster's control"
	}

	return "take the version of " + r.take + " for " + format.Plural(n, answer.Kind)
}

// writeResolution names every object of a decision, also if it changes nobody's access.
func writeResolution(w io.Writer, answer client.ConflictAnswer) error {
	isShown := make(map[client.DecisionTarget]bool)
	for _, p := range format.Value(answer.People) {
		isShown[client.DecisionTarget{Name: p.Name, Server: p.Server}] = p.Kind == answer.Kind
	}

	err := format.AccessChanges(w, format.Value(answer.People))
	for _, d := range format.Value(answer.Decided) {
		if !isShown[d] && (answer.Name == "" || answer.Taken == "") {
			printLine(w, "this concerns the %s %s (%s)", answer.Kind, d.Name, d.Server)
		}
	}

	for _, d := range format.Value(answer.Skipped) {
		printLine(w, "skipped: %s %s (%s): %s", answer.Kind, d.Name, d.Server, format.Value(d.Reason))
	}
	for _, note := range format.Value(answer.Notes) {
		printLine(w, "%s", note)
	}

	return err
}

// printLine prints one line without the control characters that a server's names may have.
func printLine(w io.Writer, text string, args ...any) {
	fmt.Fprintln(w, format.Line(fmt.Sprintf(text, args...)))
}
