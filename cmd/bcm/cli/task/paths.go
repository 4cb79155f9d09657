package task

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/fsm"
)

// pathCheckTimeout is how long "task add" waits for the check of all paths.
const pathCheckTimeout = 5 * time.Second

// taskFolders returns a reader for the folders that are available to a task.
func taskFolders(clientName string, nodes []string) command.FolderReader {
	if len(nodes) > 0 {
		return command.NodeFolders(nodes[0])
	}

	return func(ctx context.Context, api command.API, path string) (command.Response, error) {
		return api.ListClientFolder(ctx, clientName, &client.ListClientFolderParams{Path: &path})
	}
}

// completePaths completes --path from the folders of the node that reads them.
func completePaths(a *command.App, cmd *cobra.Command, from func() command.FolderReader) {
	err := cmd.RegisterFlagCompletionFunc("path",
		func(cmd *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
			return a.SuggestPaths(cmd, from(), prefix)
		})
	if err != nil {
		panic(err) // the flag doesn't exist
	}
}

// noteMissingAgent says where a new task runs if its client has no agent. A path such as /etc exists on a
// backup manager too, so the backups of the wrong machine would succeed. answer is the new task.
func noteMissingAgent(a *command.App, cmd *cobra.Command, name string, answer []byte) {
	c, _, err := command.Decode[client.Client](a.API().GetClient(cmd.Context(), name, nil))
	if err != nil || c.Node != "" {
		return
	}

	var t client.Task
	where := "a backup manager that the grid chooses"
	if json.Unmarshal(answer, &t) == nil && t.Home != nil {
		where = t.Home.Node
	}

	fmt.Fprintf(cmd.ErrOrStderr(), "note: %s is not enrolled, so the task reads its data on %s. "+
		"For another machine, give --node, or use bcm client enroll.\n", format.Line(c.Name), format.Line(where))
}

// warnAboutUnreadablePaths prints a warning for each path of a new task that the agent can't read
// now. If the agent can't be asked, it prints one warning with the reason.
func warnAboutUnreadablePaths(a *command.App, cmd *cobra.Command, from command.FolderReader, paths []string) {
	ctx, cancel := context.WithTimeout(cmd.Context(), pathCheckTimeout)
	defer cancel()

	warn := func(text string, args ...any) {
		fmt.Fprintln(cmd.ErrOrStderr(), "warning: "+format.Line(fmt.Sprintf(text, args...)))
	}
	g, err := a.Grid()
	if err != nil {
		return // impossible: the task was just created
	}

	for _, path := range paths {
		f, _, err := command.Decode[client.Folder](from(ctx, g.API, path))
		refusal, _ := errors.AsType[*client.Refusal](err)
		switch {
		case refusal != nil && refusal.Err.Code == fsm.NotFound:
			warn("%s", refusal.Err.Message)
		case err != nil:
			warn("the paths were not checked: %v", err)
			return
		case !f.Readable:
			warn("%s can't be read on %s: %s", path, f.Node, format.Value(f.Problem))
		}
	}
}
