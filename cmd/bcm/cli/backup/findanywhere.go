package backup

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

// findInAllClients searches the backups of all clients until it has found enough files.
func (s *searchFlags) findInAllClients(a *command.App, cmd *cobra.Command, name string, limit int) error {
	if s.task != "" {
		return usage.Errorf("--task: give its client, too: --client CLIENT")
	}

	g, from, to, err := s.prepare(a)
	if err != nil {
		return err
	}

	query := &client.FindFilesAnywhereParams{
		Name:  name,
		From:  from,
		To:    to,
		Limit: &limit,
	}

	all := client.FoundAnywhere{Items: []client.ClientFile{}, Missed: []client.MissedClient{}}
	for more := true; more && len(all.Items) < limit; {
		part, _, err := command.Decode[client.FoundAnywhere](g.API.FindFilesAnywhere(cmd.Context(), query))
		if err != nil {
			return err
		}

		part.Items = append(all.Items, part.Items...)
		part.Missed = append(all.Missed, part.Missed...)
		all = part
		query.Next = part.Next
		more = format.Value(part.Next) != ""
	}

	slices.SortStableFunc(all.Items, func(a, b client.ClientFile) int { return b.StartedAt.Compare(a.StartedAt) })
	if s.output.JSON {
		err = format.JSON(cmd.OutOrStdout(), all)
	} else {
		err = s.printClientMatches(a, cmd, all, limit)
	}

	return cmp.Or(err, checkAllSearched(all, limit))
}

// checkAllSearched returns an error if clients were not searched completely. A client that has filled the
// limit doesn't count, because the user has asked for no more files.
func checkAllSearched(all client.FoundAnywhere, limit int) error {
	matches := make(map[string]int)
	for _, f := range all.Items {
		matches[f.Client]++
	}

	unsearched := 0
	for _, m := range all.Missed {
		if matches[m.Client] < limit {
			unsearched++
		}
	}

	if unsearched == 0 {
		return nil
	}

	return usage.Unmetf("the search is incomplete: %s could not be searched completely, so matches may be missing",
		format.Plural(unsearched, "client"))
}

// printClientMatches prints the matches, and what was not searched.
func (s *searchFlags) printClientMatches(
	a *command.App,
	cmd *cobra.Command,
	all client.FoundAnywhere,
	limit int,
) error {
	out, errs := cmd.OutOrStdout(), cmd.ErrOrStderr()
	found := all.Items[:min(len(all.Items), limit)]
	switch {
	case s.output.Quiet:
		for _, f := range found {
			fmt.Fprintln(out, format.Line(f.Client+":"+f.Path))
		}
	case len(found) > 0:
		if err := command.Table(a, cmd, clientMatchColumns(a), found); err != nil {
			return err
		}
	case len(all.Missed) == 0:
		fmt.Fprintln(errs, "no files of that name")
	}

	if len(found) < len(all.Items) || format.Value(all.Next) != "" {
		fmt.Fprintf(errs, "showing %s; %d of %s searched; use --limit or --client to see more\n",
			format.Plural(int64(len(found)), "file"), all.Searched, format.Plural(all.Clients, "client"))
	}

	printUnsearchedClients(errs, all.Missed)
	if all.OnServers != nil {
		fmt.Fprintf(errs, "not searched: %s of SEP sesam servers, whose backups bcm can't read\n",
			format.Plural(*all.OnServers, "client"))
	}

	return nil
}

// printUnsearchedClients says which clients were not searched. Clients that wait for the same
// storages share a line.
func printUnsearchedClients(out io.Writer, missed []client.MissedClient) {
	waiting := make(map[string]int64)
	for _, m := range missed {
		storages := format.Value(m.Unavailable)
		switch len(storages) {
		case 0:
			name := format.Line(m.Client)
			fmt.Fprintf(out, "client %s was not searched completely: %s\n", name, format.Line(m.Reason))
		case 1:
			waiting[storages[0]+" is"]++
		default:
			waiting[strings.Join(storages, " and ")+" are"]++
		}
	}

	for _, storages := range slices.Sorted(maps.Keys(waiting)) {
		clients := format.Plural(waiting[storages], "client")
		fmt.Fprintf(out, "%s can't be searched, because %s not running\n", clients, format.Line(storages))
	}
}

// clientMatchColumns returns the columns for the files of one client, after one with the client.
func clientMatchColumns(a *command.App) []format.Column[client.ClientFile] {
	columns := []format.Column[client.ClientFile]{
		{Title: "client", Cell: func(f client.ClientFile) string { return f.Client }},
	}
	for _, c := range foundColumns(a) {
		columns = append(columns, format.Column[client.ClientFile]{
			Title:      c.Title,
			AlignRight: c.AlignRight,
			Cell: func(f client.ClientFile) string {
				return c.Cell(client.FoundFile{
					Backup:       f.Backup,
					ModifiedAt:   f.ModifiedAt,
					Path:         f.Path,
					OriginalPath: f.OriginalPath,
					Size:         f.Size,
					StartedAt:    f.StartedAt,
					Type:         f.Type,
					Unchanged:    f.Unchanged,
				})
			},
		})
	}

	return columns
}
