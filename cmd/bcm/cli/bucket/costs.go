package bucket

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

// costOptions are the flags of the command costs.
type costOptions struct {
	month, repository, sort string
	limit                   int
	asJSON                  bool
}

func costs(a *command.App) *cobra.Command {
	var o costOptions
	cmd := &cobra.Command{
		Use:   "costs [BUCKET]",
		Short: "Show the requests, traffic, stored bytes and costs of a month, by repository",
		Long: `Show the requests, traffic, stored bytes and costs of a month, by repository and in total.
Months begin at midnight UTC; this month and the last one are kept.

Stored bytes are averaged over the month, so new data counts only in part. The cost is an
estimate up to now, from storage.bucket.prices in the configuration of the storage. The row
(other) has the use that belongs to no repository, such as checks, lists and copies of the
cluster's state.`,
		Example: "  bcm storage bucket costs\n  bcm storage bucket costs --month previous --repository web-1",
		Args:    usage.Args("[BUCKET]"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if o.limit < 0 {
				return usage.Errorf("--limit is %d; use a positive number, or 0 for all", o.limit)
			}
			if o.asJSON && !cmd.Flags().Changed("limit") {
				o.limit = 0
			}

			all, err := o.fetch(a, cmd, args)
			if err != nil {
				return err
			}
			if o.asJSON {
				return format.JSON(cmd.OutOrStdout(), all)
			}

			return o.print(a, cmd, all)
		},
	}

	f := cmd.Flags()
	f.StringVar(&o.month, "month", "current", "current or previous, or one of them as in 2026-03")
	f.StringVar(&o.repository, "repository", "", "show only this repository")
	f.StringVar(&o.sort, "sort", "",
		"repository, cost, stored, requests or downloaded; a leading - reverses (default: highest cost first)")
	f.IntVar(&o.limit, "limit", command.DefaultLimit, "maximum number of repositories; 0 for all, as with --json")
	command.FlagValues(cmd, "month", []string{"current", "previous"})
	command.JSONFlag(cmd, &o.asJSON)

	return cmd
}

// fetch returns the costs with as many pages of repositories as the limit asks for.
func (o *costOptions) fetch(a *command.App, cmd *cobra.Command, buckets []string) (*client.BucketCosts, error) {
	g, err := a.Grid()
	if err != nil {
		return nil, err
	}

	query := &client.ListBucketCostsParams{
		Month:      &o.month,
		Repository: command.Given(cmd, "repository", []string{o.repository}),
		Sort:       command.Given(cmd, "sort", o.sort),
	}

	if len(buckets) > 0 {
		query.Bucket = &buckets
	}

	items := []client.RepositoryCost{}
	for {
		size := command.MaxPageSize
		if o.limit > 0 {
			size = min(size, o.limit-len(items))
		}

		query.Limit = &size
		page, _, err := command.Decode[client.BucketCosts](g.API.ListBucketCosts(cmd.Context(), query))
		if err != nil {
			return nil, err
		}

		items = append(items, page.Items...)
		if page.Next == nil || len(page.Items) == 0 || len(items) == o.limit {
			page.Items = items
			return &page, nil
		}

		query.Month, query.Next = &page.Month, page.Next
	}
}

// print writes the table to standard output, and notes about it to standard error.
func (o *costOptions) print(a *command.App, cmd *cobra.Command, all *client.BucketCosts) error {
	if len(all.Buckets) == 0 {
		fmt.Fprintln(cmd.ErrOrStderr(), "no storage keeps its data in a bucket")
		return nil
	}

	rows := all.Items
	if o.repository == "" {
		for _, b := range all.Buckets {
			rows = append(rows, client.RepositoryCost{
				Bucket:     b.Name,
				Repository: "(other)",
				Use:        b.Overhead,
			})
		}

		for _, b := range all.Buckets {
			rows = append(rows, client.RepositoryCost{
				Bucket:     b.Name,
				Repository: "(total)",
				Use:        b.Total,
			})
		}
	}

	if err := command.Table(a, cmd, costColumns(), rows); err != nil {
		return err
	}

	o.printNotes(cmd.ErrOrStderr(), all)

	return nil
}

func (o *costOptions) printNotes(w io.Writer, all *client.BucketCosts) {
	var sums []string
	for _, sum := range all.Sums {
		sums = append(sums, format.Estimate(sum.Amount, sum.Currency))
	}

	summary := "month " + all.Month
	if len(sums) > 0 && o.repository == "" {
		summary += ": " + strings.Join(sums, " and ")
	}

	fmt.Fprintln(w, format.Line(summary))

	for _, b := range all.Buckets {
		if b.Total.Cost == nil {
			fmt.Fprintf(w, "bucket %s has no prices; set storage.bucket.prices on its storage\n", format.Line(b.Name))
		}
	}

	if listed := int64(len(all.Items)); listed < all.Total {
		fmt.Fprintf(w, "%s of %s rows are shown; to see all, add --limit 0\n",
			format.Count(listed), format.Count(all.Total))
	}
	if all.Partial {
		fmt.Fprintln(w, "repositories that an access list hides from you are left out")
	}
}

func costColumns() []format.Column[client.RepositoryCost] {
	figure := func(title string, cell func(use client.BucketUse) string) format.Column[client.RepositoryCost] {
		return format.Column[client.RepositoryCost]{
			Title:      title,
			Cell:       func(r client.RepositoryCost) string { return cell(r.Use) },
			AlignRight: true,
		}
	}

	return []format.Column[client.RepositoryCost]{
		{Title: "repository", Cell: func(r client.RepositoryCost) string { return r.Repository }},
		{Title: "bucket", Cell: func(r client.RepositoryCost) string { return r.Bucket }},
		figure("avg stored", func(u client.BucketUse) string { return format.Size(u.StoredBytes) }),
		figure("writes", func(u client.BucketUse) string { return format.Count(u.Writes) }),
		figure("lists", func(u client.BucketUse) string { return format.Count(u.Lists) }),
		figure("reads", func(u client.BucketUse) string { return format.Count(u.Reads) }),
		figure("deletes", func(u client.BucketUse) string { return format.Count(u.Deletes) }),
		figure("uploaded", func(u client.BucketUse) string { return format.Size(u.UploadedBytes) }),
		figure("downloaded", func(u client.BucketUse) string { return format.Size(u.DownloadedBytes) }),
		figure("cost", func(u client.BucketUse) string {
			if u.Cost == nil {
				return ""
			}

			return format.Money(u.Cost.Amount, u.Cost.Currency)
		}),
	}
}
