package task

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"time"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/fsm"
)

// pathCheckTimeout is how long "task add" waits for the check of all paths.
const pathCheckTimeout = 5 * time.Second

// folderListingPath returns the API path that lists the folders available to a task.
func folderListingPath(client string, nodes []string) string {
	if len(nodes) > 0 {
		return command.Path("nodes", nodes[0], "files")
	}
	return command.Path("clients", client, "folder")
}

// completePaths completes --path from the folders of the node that reads them.
func completePaths(a *command.App, cmd *cobra.Command, from func() string) {
	err := cmd.RegisterFlagCompletionFunc("path",
		func(cmd *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
			return a.SuggestPaths(cmd, from(), prefix)
		})
	if err != nil {
		panic(err) // the flag doesn't exist
	}
}

// warnAboutUnreadablePaths prints a warning for each path of a new task that the agent can't read
// now. If the agent can't be asked, it prints one warning with the reason.
func warnAboutUnreadablePaths(a *command.App, cmd *cobra.Command, from string, paths []string) {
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
		f, _, err := command.Decode[client.Folder](g.Call(ctx, "GET", from, url.Values{"path": {path}}, nil))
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
