package bucketapi

import (
	"cmp"
	"slices"
	"strings"

	"bcm/api/health"
	"bcm/api/listing"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/table"
)

// BucketCosts is the use of buckets in one month: a page of repositories, and the totals.
type BucketCosts struct {
	// The month in UTC, such as 2026-03
	Month string `json:"month"`

	// One item for each repository and bucket
	Items []RepositoryCost `json:"items"`

	// Number of items on all pages
	Total int `json:"total"`

	// Cursor of the next page; absent on the last page
	Next string `json:"next,omitempty"`

	// Totals of the selected buckets. The filter by repository and the search don't change them
	Buckets []BucketTotal `json:"buckets"`

	// Cost of the selected buckets together, for each currency
	Sums []health.Money `json:"sums"`

	// Whether the totals leave out repositories that an access list hides from the user
	Partial bool `json:"partial"`
}

// RepositoryCost is the use of a bucket by one repository.
type RepositoryCost struct {
	ID string `json:"id"`

	// Name of the repository
	Repository string `json:"repository"`

	// Name of the bucket with its prefix
	Bucket string `json:"bucket"`

	Use health.BucketUse `json:"use"`
}

// BucketTotal is the whole use of one bucket.
type BucketTotal struct {
	// Id of the bucket
	ID string `json:"id"`

	// Name of the bucket with its prefix
	Name string `json:"name"`

	// Use that belongs to no repository, such as checks, lists and copies of the cluster's state
	Overhead health.BucketUse `json:"overhead"`

	// Use by all repositories, with the overhead
	Total health.BucketUse `json:"total"`
}

func costRoute() rest.Route {
	params := []rest.Param{
		{
			Name:    "month",
			Kind:    "string",
			Summary: "current (default) or previous; or one of these two as in 2026-03",
		},
		{
			Name:    "bucket",
			Kind:    "array",
			Summary: "Id or name of the bucket, or the name of its storage",
		},
	}

	for _, p := range costListing(health.Month{}).Params() {
		params = append(params, rest.Param(p))
	}

	return rest.Get("/v1/bucket-costs", fsm.DataRead, "listBucketCosts",
		"List the requests, traffic, stored bytes and costs of a month, by repository",
		rest.Handle(listCosts), params...)
}

// costListing declares the filters and orders of the repositories' use in a month.
func costListing(month health.Month) *listing.Listing[fsm.RepositoryUsage] {
	byUse := func(field string, number func(use health.BucketUse) int64) listing.Order[fsm.RepositoryUsage] {
		return listing.ByComputedNumber(field, func(v *fsm.View, u *fsm.RepositoryUsage) int64 {
			b, _ := v.BucketOf(u.Storage)
			return number(month.UseOf(b, u))
		})
	}

	return &listing.Listing[fsm.RepositoryUsage]{
		Table:       func(v *fsm.View) table.Table[fsm.RepositoryUsage] { return v.Usages },
		Meta:        func(u *fsm.RepositoryUsage) *table.Meta { return &u.Meta },
		DefaultSort: "-cost,-stored,repository",
		Filters: []listing.Filter[fsm.RepositoryUsage]{{
			Name:    "repository",
			Summary: "Id or name of the repository; its further volumes match too",
			HasInView: func(v *fsm.View, u *fsm.RepositoryUsage, key string) bool {
				return u.Repository == key || v.WholeRepository(u.Repository) == key
			},
			Key: func(v *fsm.View, value string) (string, error) {
				r, ok := v.Repositories.Find(value)
				if !ok {
					return "", rest.Unknown("repository", "repository", value)
				}

				return r.ID, nil
			},
		}},
		Orders: []listing.Order[fsm.RepositoryUsage]{
			listing.ByComputedText("repository", repositoryName),
			byUse("cost", costInMillionths),
			byUse("stored", func(use health.BucketUse) int64 { return use.Stored }),
			byUse("downloaded", func(use health.BucketUse) int64 { return use.Downloaded }),
			byUse("requests", func(use health.BucketUse) int64 {
				return use.Writes + use.Lists + use.Reads + use.Deletes
			}),
		},
		MatchRelated: func(v *fsm.View, q string) func(u *fsm.RepositoryUsage) bool {
			return func(u *fsm.RepositoryUsage) bool { return model.AnyContains(q, repositoryName(v, u)) }
		},
	}
}

func repositoryName(v *fsm.View, u *fsm.RepositoryUsage) string {
	return model.RepositoryName(v, u.Repository)
}

func costInMillionths(use health.BucketUse) int64 {
	if use.Cost == nil {
		return 0
	}

	return int64(use.Cost.Amount * 1e6)
}

func listCosts(c *rest.Call) (BucketCosts, error) {
	month, err := requestedMonth(c)
	if err != nil {
		return BucketCosts{}, err
	}

	selected, err := requestedBuckets(c)
	if err != nil {
		return BucketCosts{}, err
	}

	query, err := costListing(month).ParseQuery(c.View, c.Query, visibleIn(c, selected))
	if err != nil {
		return BucketCosts{}, err
	}

	rows, total, next := query.Page()
	out := BucketCosts{
		Month:   month.String(),
		Items:   make([]RepositoryCost, 0, len(rows)),
		Total:   total,
		Next:    next,
		Buckets: []BucketTotal{},
		Sums:    []health.Money{},
	}

	for _, u := range rows {
		b, _ := c.View.BucketOf(u.Storage)
		out.Items = append(out.Items, RepositoryCost{
			ID:         u.ID,
			Repository: repositoryName(c.View, u),
			Bucket:     b.Name,
			Use:        month.UseOf(b, u),
		})
	}

	for _, b := range selected {
		out.addBucket(c, month, b)
	}

	return out, nil
}

// addBucket adds the totals of a bucket, as far as the user may see its repositories.
func (costs *BucketCosts) addBucket(c *rest.Call, month health.Month, b *fsm.Bucket) {
	total := month.Total(c.View, b, func(u *fsm.RepositoryUsage) bool {
		visible := seesUsage(c, u)
		costs.Partial = costs.Partial || !visible

		return visible
	})

	costs.Buckets = append(costs.Buckets, BucketTotal{
		ID:       b.ID,
		Name:     b.Name,
		Overhead: month.Overhead(b),
		Total:    total,
	})

	if total.Cost == nil {
		return
	}

	i := slices.IndexFunc(costs.Sums, func(sum health.Money) bool { return sum.Currency == total.Cost.Currency })
	if i < 0 {
		costs.Sums = append(costs.Sums, total.Cost.Money)
	} else {
		costs.Sums[i].Amount = health.RoundMoney(costs.Sums[i].Amount + total.Cost.Amount)
	}
}

// seesUsage reports whether the user may see the repository of a row.
func seesUsage(c *rest.Call, u *fsm.RepositoryUsage) bool {
	return c.Filter().SeesObject(c.View.Repositories.Name(), u.Repository)
}

// visibleIn returns the condition for the repositories in some buckets that the user may see.
func visibleIn(c *rest.Call, selected []*fsm.Bucket) []listing.Condition[fsm.RepositoryUsage] {
	var owners []string
	for _, b := range selected {
		owners = append(owners, b.Owner)
	}

	return listing.FixedCondition(listing.Filter[fsm.RepositoryUsage]{
		Index: "storage",
		Has:   func(u *fsm.RepositoryUsage, owner string) bool { return u.Storage == owner && seesUsage(c, u) },
	}, owners...)
}

func requestedMonth(c *rest.Call) (health.Month, error) {
	current := health.CurrentMonth(c.Now())
	previous := current.Previous()

	switch month := c.Query.Get("month"); month {
	case "", "current", current.String():
		return current, nil
	case "previous", previous.String():
		return previous, nil
	default:
		return current, rest.Invalid("month", "%q is not one of the two months that are kept; "+
			"use current (%s) or previous (%s)", month, current, previous)
	}
}

// requestedBuckets returns the buckets that the request names, or else all that have an owner,
// sorted by name.
func requestedBuckets(c *rest.Call) (selected []*fsm.Bucket, err error) {
	for _, ref := range c.Query["bucket"] {
		b, err := health.FindBucket(c.View, ref)
		if err != nil {
			return nil, rest.Invalid("bucket", "%v", err)
		}

		selected = append(selected, b)
	}

	if len(selected) == 0 {
		selected = slices.DeleteFunc(slices.Collect(c.View.Buckets.All()), func(b *fsm.Bucket) bool {
			return b.Owner == ""
		})
	}

	slices.SortFunc(selected, func(a, b *fsm.Bucket) int {
		return cmp.Or(strings.Compare(a.Name, b.Name), strings.Compare(a.ID, b.ID))
	})

	return slices.Compact(selected), nil
}
