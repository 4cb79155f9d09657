package backup

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"bcm/internal/advice"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
)

// searchFlags select the backups to search.
type searchFlags struct {
	client, task, from, to string
	output                 command.Output
}

func (s *searchFlags) flags(cmd *cobra.Command, quiet string) {
	f := cmd.Flags()
	f.StringVar(&s.client, "client", "", "client whose backups to search")
	f.StringVar(&s.task, "task", "", "only search backups of this task")
	f.StringVar(&s.from, "from", "",
		"only search backups started at or after this time: 2026-01-31, RFC 3339, or an age such as 24h or 7d")
	f.StringVar(&s.to, "to", "", "only search backups started before this time")
	f.BoolVarP(&s.output.Quiet, "quiet", "q", false, quiet)
	command.JSONFlag(cmd, &s.output.JSON)
}

// prepare returns the grid to search, and the values of --from and --to for a request.
func (s *searchFlags) prepare(a *command.App) (g *command.Grid, from, to *string, err error) {
	if from, err = optionalTime(a, "from", s.from); err != nil {
		return nil, nil, nil, err
	}
	if to, err = optionalTime(a, "to", s.to); err != nil {
		return nil, nil, nil, err
	}

	g, err = a.Grid()
	return g, from, to, err
}

// optionalTime returns the time of a flag as a parameter, or nil if the flag is empty.
func optionalTime(a *command.App, flag, text string) (*string, error) {
	if text == "" {
		return nil, nil
	}

	at, err := usage.PastTime(a.Now(), flag, text)
	return &at, err
}

func backupFind(a *command.App) *cobra.Command {
	var s searchFlags
	var limit int
	cmd := &cobra.Command{
		Use:   "find NAME",
		Short: "Search all backups for a file name",
		Long: `Search all backups for a file name, newest first. NAME is a part of the name, or a pattern
for the whole name with * ? [a-z]. A file that is unchanged in several backups is listed
once, with the newest of them. Without --client, the command searches the clients one after
the other until it has found --limit files, and says which ones it hasn't searched.

It exits with 3 if it could not search all backups, because time ran out or a backup is unreadable.`,
		Example: `  bcm find invoice
  bcm find '*.kdbx' --client web-1 --from 30d`,
		Args: usage.Args("NAME"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if limit < 1 || limit > command.MaxPageSize {
				return usage.Errorf("--limit %d: must be between 1 and %d", limit, command.MaxPageSize)
			}
			if s.client == "" {
				return s.findInAllClients(a, cmd, args[0], limit)
			}
			if strings.Contains(s.client, "/") {
				return usage.Errorf("--client %s: bcm can't read the backups of a SEP sesam server; search there",
					s.client)
			}

			g, from, to, err := s.prepare(a)
			if err != nil {
				return err
			}

			res, err := g.API.FindFiles(cmd.Context(), s.client, &client.FindFilesParams{
				Name:  args[0],
				Task:  command.Optional(s.task),
				From:  from,
				To:    to,
				Limit: &limit,
			})

			unsearched := checkReadable(res, err)
			data, err := command.Read(res, err)
			if err != nil {
				return cmp.Or(unsearched, err)
			}

			return s.printMatches(a, cmd, data, unsearched)
		},
	}

	s.flags(cmd, "print only the paths within the backups")
	cmd.Flags().IntVar(&limit, "limit", command.DefaultLimit, "maximum number of matches")
	return cmd
}

// checkReadable returns an error if the response or the refusal says that backups could not be read.
func checkReadable(res command.Response, err error) error {
	reason := client.HeaderOf(res, err).Get(command.UnsearchedHeader)
	switch {
	case reason == "":
		return nil
	case err != nil:
		return usage.Unmetf("the search is incomplete: %v", err)
	}

	return usage.Unmetf("the search is incomplete: %s; check them with bcm backup verify", reason)
}

// printMatches prints the matches. It returns an error if the search has stopped early, or is incomplete already.
func (s *searchFlags) printMatches(a *command.App, cmd *cobra.Command, data []byte, incomplete error) error {
	var p client.FoundFiles
	var shown command.Page
	if err := cmp.Or(command.Unmarshal(data, &p), command.Unmarshal(data, &shown)); err != nil {
		return err
	}

	if p.Partial && incomplete == nil {
		incomplete = usage.Unmetf("the search is incomplete: it stopped after %d of %s, so matches may be missing; "+
			"narrow it with --task, --from and --to, or give more of the name",
			p.Searched, format.Plural(p.Backups, "backup"))
	}

	if s.output.JSON {
		return cmp.Or(format.JSON(cmd.OutOrStdout(), json.RawMessage(data)), incomplete)
	}
	if len(p.Items) == 0 && incomplete != nil {
		return incomplete // the empty list would say that the file doesn't exist
	}

	shown.Next = ""
	l := command.Listing[client.FoundFile]{
		Noun:    "files of that name",
		Columns: foundColumns,
		ID:      func(f client.FoundFile) string { return f.Path },
	}
	if err := l.Print(a, cmd, s.output, shown); err != nil {
		return err
	}
	if format.Value(p.Next) != "" {
		fmt.Fprintf(cmd.ErrOrStderr(), "showing %d of %s matches; use --limit, or give more of the name\n",
			len(p.Items), format.Count(p.Total))
	}

	return incomplete
}

func foundColumns(a *command.App) []format.Column[client.FoundFile] {
	return []format.Column[client.FoundFile]{
		{
			Title:      "size",
			Cell:       func(f client.FoundFile) string { return format.Size(f.Size) },
			AlignRight: true,
		},
		{Title: "changed", Cell: func(f client.FoundFile) string { return f.ModifiedAt.UTC().Format(time.DateTime) }},
		{Title: "backup", Cell: func(f client.FoundFile) string { return f.Backup }},
		{Title: "started", Cell: func(f client.FoundFile) string { return a.Ago(f.StartedAt) }},
		{
			Title:      "unchanged in",
			Cell:       func(f client.FoundFile) string { return format.NonZero(f.Unchanged, format.Count) },
			AlignRight: true,
		},
		{Title: "path", Cell: pathOnClient},
	}
}

// pathOnClient returns where a file was when it was backed up. The output of a command has only
// its path in the backup.
func pathOnClient(f client.FoundFile) string {
	path := cmp.Or(format.Value(f.OriginalPath), f.Path)
	if f.Type == "directory" {
		return strings.TrimSuffix(path, "/") + "/"
	}

	return path
}

func backupHistory(a *command.App) *cobra.Command {
	var s searchFlags
	cmd := &cobra.Command{
		Use:   "history PATH --client CLIENT",
		Short: "Show the versions of a file in the backups of a client",
		Long: `Show the versions of a file in the backups of a client, newest first. PATH is the path on
the client or within the backups. The command fails if no backup has the file.
It exits with 3 if it could not read all backups.`,
		Example: "  bcm backup history /etc/hosts --client web-1",
		Args:    usage.Args("PATH"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := usage.RequireFlags(cmd, "client"); err != nil {
				return err
			}

			g, from, to, err := s.prepare(a)
			if err != nil {
				return err
			}

			query := &client.GetFileHistoryParams{
				Path: args[0],
				Task: command.Optional(s.task),
				From: from,
				To:   to,
			}

			res, err := g.API.GetFileHistory(cmd.Context(), s.client, query)
			incomplete := checkReadable(res, err)
			p, _, err := command.Decode[command.Page](res, err)
			if err != nil {
				return cmp.Or(incomplete, err)
			}

			l := command.Listing[client.FileVersion]{
				Noun:    "versions of " + args[0],
				Columns: versionColumns,
				ID:      func(v client.FileVersion) string { return v.Backups[0] },
			}
			if len(p.Items) > 0 || s.output.JSON {
				err = l.Print(a, cmd, s.output, p)
			}

			err = cmp.Or(err, incomplete)
			if len(p.Items) == 0 && err == nil {
				err = fsm.Errorf(fsm.NotFound,
					"no searched backup of client %s has %s; search by a part of its name: "+
						"bcm find NAME --client %s",
					s.client, args[0], advice.Quote(s.client))
			}

			return err
		},
	}

	s.flags(cmd, "print only the newest backup of each version")
	return cmd
}

func versionColumns(*command.App) []format.Column[client.FileVersion] {
	return []format.Column[client.FileVersion]{
		{Title: "changed", Cell: func(v client.FileVersion) string { return v.ModifiedAt.UTC().Format(time.DateTime) }},
		{
			Title:      "size",
			Cell:       func(v client.FileVersion) string { return format.Size(v.Size) },
			AlignRight: true,
		},
		{Title: "mode", Cell: func(v client.FileVersion) string { return v.Mode }},
		{Title: "object", Cell: func(v client.FileVersion) string { return v.Object[:min(len(v.Object), 12)] }},
		{
			Title:      "backups",
			Cell:       func(v client.FileVersion) string { return format.Count(int64(len(v.Backups))) },
			AlignRight: true,
		},
		{Title: "newest backup", Cell: func(v client.FileVersion) string { return v.Backups[0] }},
	}
}
