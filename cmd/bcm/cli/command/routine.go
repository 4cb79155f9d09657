package command

import (
	"context"
	"fmt"
	"net/url"
	"slices"

	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/format"
)

const routineFilter = "routine"

// RoutineFilter selects the rows that frequent tasks make by the hundred.
func RoutineFilter(field **[]string) Filter {
	return SwitchFilter(field, routineFilter, "only the flawless runs of frequent tasks; =false: only all else")
}

// withoutRoutine leaves out routine rows if they crowd others out of an unfiltered table.
func (l Listing[T]) withoutRoutine(cmd *cobra.Command, g *Grid, request Request, o listOptions, all Page) Page {
	isFiltered := slices.ContainsFunc(l.Filters, func(f Filter) bool { return cmd.Flags().Changed(f.name) })
	if cmd.Flag(routineFilter) == nil || isFiltered || o.search != "" || o.CSV || all.Total <= len(all.Items) {
		return all
	}

	filtered := func(ctx context.Context, api API, ref string, edit ...Editor) (Response, error) {
		return request(ctx, api, ref, append(edit, withQuery(url.Values{routineFilter: {"false"}}))...)
	}

	others, err := g.Rows(cmd.Context(), filtered, o.limit)
	if err != nil || others.Total >= all.Total {
		return all
	}

	fmt.Fprintf(cmd.ErrOrStderr(), "without %s of frequent tasks; --routine shows them\n",
		format.Plural(int64(all.Total-others.Total), "row"))
	return others
}
