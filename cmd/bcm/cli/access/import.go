package access

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"strings"
	"sync/atomic"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
	"bcm/internal/backoff"
)

// importedUser is a user in an import file.
type importedUser struct {
	Name     string   `json:"name"`
	Password string   `json:"password"`
	FullName string   `json:"full_name,omitempty"`
	Email    string   `json:"email,omitempty"`
	Groups   []string `json:"groups"`
	Enabled  *bool    `json:"enabled,omitempty"`

	line int // line number in the file
}

// maxImportBytes is the maximum size of an import file in bytes.
const maxImportBytes = 16 << 20

func userImport(a *command.App) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "import FILE",
		Short: "Create users from a file",
		Long: `Create users from a file, or from standard input for "-". If a line is invalid, no user is
created. If the cluster rejects a user, the others are still created.

The file has JSON objects with name, password, groups, full_name, email and enabled, in an
array or one after the other. Or it is a table saved by a spreadsheet (CSV or Unicode
text) with these names as column headings, and semicolons or commas between groups.
Passwords are never printed or stored in plain text.`,
		Example: "  bcm user import users.csv\n  bcm user import - < users.jsonl",
		Args:    usage.Args("FILE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			all, err := readImport(cmd, args[0])
			if err != nil {
				return err
			}
			return importUsers(a, cmd, args[0], all, asJSON)
		},
	}

	command.JSONFlag(cmd, &asJSON)
	return cmd
}

func importUsers(a *command.App, cmd *cobra.Command, file string, all []importedUser, asJSON bool) error {
	g, err := a.Grid()
	if err != nil {
		return err
	}

	splitGroups(cmd.Context(), g, all)
	created := []json.RawMessage{}
	var fatalErr error // the error that stopped the import
	for i, r := range createUsers(cmd.Context(), g, all) {
		n := all[i]
		switch {
		case r.err == nil:
			if !asJSON {
				fmt.Fprintf(cmd.OutOrStdout(), "line %d: user %s is created\n", n.line, format.Line(n.Name))
			}
			created = append(created, r.user)

			var u client.User
			_ = json.Unmarshal(r.user, &u) // the user is created in any case
			warnOfAccounts(cmd, u, nil)
		case command.IsUnreachable(r.err) || cmd.Context().Err() != nil:
			if fatalErr == nil {
				fatalErr = fmt.Errorf("line %d, user %s: %w", n.line, n.Name, r.err)
			}
		default:
			fmt.Fprintf(cmd.ErrOrStderr(), "line %d: user %s is not created: %s\n",
				n.line, format.Line(n.Name), format.Line(r.err.Error()))
		}
	}

	if fatalErr != nil {
		return fmt.Errorf("%w; %d of %d users are created", fatalErr, len(created), len(all))
	}

	if asJSON {
		if err := format.JSON(cmd.OutOrStdout(), created); err != nil {
			return err
		}
	}

	if refused := len(all) - len(created); refused > 0 {
		return fmt.Errorf("%d of %d users of %s are not created", refused, len(all), file)
	}

	return nil
}

// splitGroups splits the groups of users at commas, as directories export them. The name of a group
// may contain a comma, so it only splits names that the cluster doesn't know.
func splitGroups(ctx context.Context, g *command.Grid, all []importedUser) {
	unknown := make(map[string]bool)

	isList := func(name string) bool {
		_, asked := unknown[name]
		if !asked && strings.Contains(name, ",") {
			_, err := command.Read(g.API.GetGroup(ctx, name, nil))
			unknown[name] = fsm.CodeOf(err) == fsm.NotFound
		}

		return unknown[name]
	}

	for i, user := range all {
		groups := []string{}

		for _, name := range user.Groups {
			if isList(name) {
				groups = append(groups, splitList(name, ",")...)
			} else {
				groups = append(groups, name)
			}
		}

		all[i].Groups = groups
	}
}

// maxConcurrentImports is how many users are created at the same time. The managers limit how many
// passwords they hash concurrently, so more would only wait.
const maxConcurrentImports = 16

// creationResult is the result of creating one user.
type creationResult struct {
	user json.RawMessage
	err  error
}

// createUsers creates users concurrently, and yields the results in their order. It stops when
// no manager can be reached.
func createUsers(ctx context.Context, g *command.Grid, all []importedUser) iter.Seq2[int, creationResult] {
	return func(yield func(int, creationResult) bool) {
		ctx, stop := context.WithCancelCause(ctx)
		defer stop(nil)

		answers := make([]chan creationResult, len(all))
		for i := range answers {
			answers[i] = make(chan creationResult, 1)
		}

		next := atomic.Int64{}
		for range min(maxConcurrentImports, len(all)) {
			go func() {
				for i := next.Add(1) - 1; i < int64(len(all)); i = next.Add(1) - 1 {
					data, err := createUser(ctx, g, all[i])
					if command.IsUnreachable(err) {
						stop(err)
					}
					answers[i] <- creationResult{data, err}
				}
			}()
		}

		for i, answer := range answers {
			result := <-answer
			cause := context.Cause(ctx)
			if result.err != nil && cause != nil {
				result.err = cause
			}
			if !yield(i, result) {
				return
			}
		}
	}
}

// createUser creates a user. It retries while the managers are overloaded.
func createUser(ctx context.Context, g *command.Grid, n importedUser) (json.RawMessage, error) {
	body, err := json.Marshal(n) // a file has the fields of the API
	if err != nil {
		return nil, err
	}

	for {
		if err := ctx.Err(); err != nil {
			return nil, err
		}

		data, err := command.Read(g.API.CreateUserWithBody(ctx, nil, "application/json", bytes.NewReader(body)))
		if fsm.CodeOf(err) != fsm.Exhausted {
			return data, err
		}

		if err := backoff.Sleep(ctx, g.RetryPause); err != nil {
			return nil, err
		}
	}
}
