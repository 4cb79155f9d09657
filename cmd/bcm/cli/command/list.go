package command

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

// Listing describes a list command: the source of its rows, its filters and its table
// columns.
type Listing[T any] struct {
	Noun    string // "nodes"
	Use     string // "list" when empty
	Short   string
	Request Request // its ref is the argument of a nested listing
	Filters []Filter
	Columns func(a *App) []format.Column[T]
	ID      func(row T) string
	// CheckState, if set, returns an error if the rows are not in the desired state. The
	// command still prints them, and exits with 3.
	CheckState func(rows []T) error
	// Note, if set, prints additional information to standard error.
	Note func(cmd *cobra.Command, g *Grid)
}

const (
	// MaxPageSize is the maximum number of rows that the API returns at once.
	MaxPageSize = 1000
	// DefaultLimit is the number of rows that lists show by default.
	DefaultLimit = 100
)

// Page is one page of a listing, with raw rows.
type Page struct {
	Items []json.RawMessage `json:"items"`
	Total int               `json:"total"`
	Next  string            `json:"next"`
}

// listOptions are the flags of all listings.
type listOptions struct {
	Output
	search, sort string
	limit        int
}

// rowLimit returns the maximum number of rows, or 0 for all. With --json, --csv or -q the default
// is all, so that scripts don't mistake a part for the whole.
func (o listOptions) rowLimit(cmd *cobra.Command) int {
	forPrograms := o.JSON || o.Quiet || o.CSV
	if forPrograms && !cmd.Flags().Changed("limit") {
		return 0
	}
	return o.limit
}

// List returns a list command.
func List[T any](a *App, l Listing[T]) *cobra.Command {
	var o listOptions

	words := strings.Fields(l.Use)
	arguments := words[min(1, len(words)):]

	cmd := &cobra.Command{
		Use:   cmp.Or(l.Use, "list"),
		Short: cmp.Or(l.Short, "List "+l.Noun),
		Args:  usage.Args(arguments...),
		RunE: func(cmd *cobra.Command, args []string) error {
			request, err := l.request(a, cmd, o, args)
			if err != nil {
				return err
			}

			g, err := a.Grid()
			if err != nil {
				return err
			}

			forPrograms := o.JSON || o.Quiet
			if forPrograms && l.CheckState == nil {
				return l.stream(cmd, g, request, o)
			}

			rows, err := g.Rows(cmd.Context(), request, o.rowLimit(cmd))
			if err != nil {
				return err
			}

			err = l.Print(a, cmd, o.Output, l.withoutRoutine(cmd, g, request, o, rows))
			if err == nil && l.CheckState != nil && g.isOld.Load() {
				return usage.Unmetf("the present state of the %s is unknown", l.Noun)
			}
			if err != nil || l.Note == nil || forPrograms {
				return err
			}

			l.Note(cmd, g)
			return nil
		},
	}

	f := cmd.Flags()
	JSONFlag(cmd, &o.JSON)
	CSVFlag(cmd, &o.CSV)
	f.BoolVarP(&o.Quiet, "quiet", "q", false, "print only IDs")
	f.StringVar(&o.search, "search", "", "only rows with this text in their name, ID or other text fields")
	FlagAliases(cmd, map[string]string{"since": "from"})
	f.StringVar(&o.sort, "sort", "", "sort by these fields, separated by commas; a minus in front reverses the order")
	f.IntVar(&o.limit, "limit", DefaultLimit,
		"maximum number of rows; 0 for all, the default with --json, --csv and -q")

	for _, filter := range l.Filters {
		filter.add(cmd)
	}

	return cmd
}

// FlagAliases lets a command accept other names for its flags.
func FlagAliases(cmd *cobra.Command, aliases map[string]string) {
	cmd.Flags().SetNormalizeFunc(func(_ *pflag.FlagSet, name string) pflag.NormalizedName {
		return pflag.NormalizedName(cmp.Or(aliases[name], name))
	})
}

// request returns the request for the flags and the argument.
func (l Listing[T]) request(a *App, cmd *cobra.Command, o listOptions, args []string) (Request, error) {
	if o.limit < 0 {
		return nil, usage.Errorf("--limit %d: must not be negative", o.limit)
	}
	if err := o.Check(cmd); err != nil {
		return nil, err
	}

	query := make(url.Values)
	if o.search != "" {
		query.Set("q", o.search)
	}
	if o.sort != "" {
		query.Set("sort", o.sort)
	}

	for _, f := range l.Filters {
		values, err := f.queryValues(a, cmd)
		if err != nil {
			return nil, err
		}
		switch {
		case len(values) == 0:
		case f.field == nil:
			query[f.name] = values
		default:
			*f.field = &values
		}
	}

	return func(ctx context.Context, api API, _ string, edit ...Editor) (Response, error) {
		return l.Request(ctx, api, strings.Join(args, ""), append(edit, withQuery(query))...)
	}, nil
}

// Rows reads pages until it has limit rows, or all if limit is 0.
func (g *Grid) Rows(ctx context.Context, list Request, limit int) (Page, error) {
	var all Page
	err := g.forEachPage(ctx, list, limit, func(p Page) error {
		all.Items = append(all.Items, p.Items...)
		all.Total, all.Next = p.Total, p.Next
		return nil
	})

	return all, err
}

// forEachPage calls visit with each page, up to limit rows in all; 0 means no limit.
func (g *Grid) forEachPage(ctx context.Context, list Request, limit int, visit func(Page) error) error {
	query := make(url.Values)
	for received := 0; ; {
		pageSize := MaxPageSize
		if limit > 0 {
			pageSize = min(limit-received, MaxPageSize)
		}

		query.Set("limit", strconv.Itoa(pageSize))
		p, _, err := Decode[Page](list(ctx, g.API, "", withQuery(query)))
		if err != nil {
			return err
		}
		if err := visit(p); err != nil {
			return err
		}

		received += len(p.Items)
		limitReached := limit > 0 && received >= limit
		if p.Next == "" || limitReached {
			return nil
		}

		query.Set("next", p.Next)
	}
}

// stream prints a listing for programs page by page, because it may not fit in memory. If a
// later page fails, the output ends early and the exit code reports the error.
func (l Listing[T]) stream(cmd *cobra.Command, g *Grid, list Request, o listOptions) error {
	out := bufio.NewWriter(cmd.OutOrStdout())
	rows := 0
	err := g.forEachPage(cmd.Context(), list, o.rowLimit(cmd), func(p Page) error {
		for _, item := range p.Items {
			if err := l.streamRow(out, o, item, rows == 0); err != nil {
				return err
			}
			rows++
		}

		return out.Flush()
	})

	return endStream(out, o.Output, rows, err)
}

// endStream closes the JSON array of a complete stream, and writes what is buffered.
func endStream(out *bufio.Writer, o Output, rows int, err error) error {
	switch {
	case err != nil || o.Quiet:
	case rows == 0:
		_, err = out.WriteString("[]\n")
	default:
		_, err = out.WriteString("\n]\n")
	}

	return errors.Join(err, out.Flush())
}

func (l Listing[T]) streamRow(out *bufio.Writer, o listOptions, item json.RawMessage, first bool) error {
	if o.Quiet {
		var row T
		if err := Unmarshal(item, &row); err != nil {
			return err
		}

		_, err := fmt.Fprintln(out, format.Line(l.ID(row)))
		return err
	}

	separator := ",\n  "
	if first {
		separator = "[\n  "
	}

	var text bytes.Buffer
	text.WriteString(separator)
	if err := json.Indent(&text, item, "  ", "  "); err != nil {
		return fmt.Errorf("reading the response: %w", err)
	}

	_, err := out.Write(text.Bytes())
	return err
}

// Print prints rows as o selects, and checks their state.
func (l Listing[T]) Print(a *App, cmd *cobra.Command, o Output, p Page) error {
	rows := make([]T, len(p.Items))
	for i, item := range p.Items {
		if err := Unmarshal(item, &rows[i]); err != nil {
			return err
		}
	}

	err := l.printRows(a, cmd, o, p, rows)
	if err != nil || l.CheckState == nil {
		return err
	}

	return l.CheckState(rows)
}

func (l Listing[T]) printRows(a *App, cmd *cobra.Command, o Output, p Page, rows []T) error {
	out := cmd.OutOrStdout()
	if o.JSON {
		if p.Items == nil {
			p.Items = []json.RawMessage{}
		}
		return format.JSON(out, p.Items)
	}

	if o.CSV {
		return PrintCSV[T](a, cmd, p.Items)
	}

	if o.Quiet {
		for _, r := range rows {
			fmt.Fprintln(out, format.Line(l.ID(r)))
		}
		return nil
	}

	if len(rows) == 0 {
		fmt.Fprintf(cmd.ErrOrStderr(), "no %s\n", l.Noun)
		return nil
	}

	if err := Table(a, cmd, l.Columns(a), rows); err != nil {
		return err
	}
	if p.Next != "" {
		fmt.Fprintf(cmd.ErrOrStderr(), "%d of %s %s; use --limit 0 to list all\n",
			len(rows), format.Count(int64(p.Total)), l.Noun)
	}

	return nil
}
