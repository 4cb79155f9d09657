package listing

import (
	"fmt"
	"math/rand/v2"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/api/apitest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
	"bcm/fsm/table"
	"bcm/pki"
)

// backups lists backups, with a filter and an order of each kind.
func backups() *Listing[fsm.Backup] {
	meta := func(b *fsm.Backup) *table.Meta { return &b.Meta }
	clients := func(v *fsm.View, q string) map[string]bool {
		ids := make(map[string]bool)
		for c := range v.Clients.All() {
			if strings.Contains(c.Name, q) {
				ids[c.ID] = true
			}
		}

		return ids
	}

	return &Listing[fsm.Backup]{
		Table:       func(v *fsm.View) table.Table[fsm.Backup] { return v.Backups },
		Meta:        meta,
		DefaultSort: "-created_at",
		Filters: []Filter[fsm.Backup]{
			{
				Name:          "status",
				AllowedValues: []string{"queued", "cancelled"},
				Index:         "status",
				Has:           func(b *fsm.Backup, key string) bool { return string(b.Status) == key },
			},
			{Name: "client", Index: "client", Has: func(b *fsm.Backup, key string) bool { return b.Client == key }},
			Since("from", "", func(b *fsm.Backup) table.Time { return b.CreatedAt }),
			Before("to", "", func(b *fsm.Backup) table.Time { return b.CreatedAt }),
			Bool("pinned", "", func(b *fsm.Backup) bool { return b.Pinned }),
		},
		Orders: []Order[fsm.Backup]{
			ByCreation(table.CreatedIndex, meta),
			ByChange(meta),
			ByComputedText("client", func(_ *fsm.View, b *fsm.Backup) string { return b.Client }),
			ByName("status", func(b *fsm.Backup) string { return string(b.Status) }),
		},
		MatchRelated: func(v *fsm.View, q string) func(*fsm.Backup) bool {
			found := clients(v, q)
			return func(b *fsm.Backup) bool { return found[b.Client] }
		},
		RelatedKeys: func(v *fsm.View, q string) map[string]map[string]bool {
			return map[string]map[string]bool{"client": clients(v, q)}
		},
	}
}

// full returns a cluster with n backups of four clients. Several have the same time.
func full(t testing.TB, n int) *apitest.Cluster {
	t.Helper()
	c := apitest.NewCluster()
	c.Init(t, pki.Key{})

	for i := range 4 {
		id := fmt.Sprintf("cl%d", i)
		c.Must(t, "system:test", &command.CreateClient{
			ID:         id,
			Name:       "client " + id,
			Repository: fsm.NewRepository{ID: "r" + id, Password: []byte("x")},
		})
	}

	var entries []fsm.Entry
	add := func(cmd fsm.Command) {
		e, err := machine.NewEntry(t.Context(), "user:admin", cmd)
		if err != nil {
			t.Fatal(err)
		}

		e.At = table.At(c.Clock().Add(time.Duration(len(entries)/40) * time.Second))
		entries = append(entries, e)
	}

	for i := range n {
		id := fmt.Sprintf("b%06d", (i*7919)%1_000_003)
		add(&command.CreateBackup{
			ID:     id,
			Client: fmt.Sprintf("cl%d", i%4),
			Source: &fsm.Source{Paths: []string{"/srv"}},
		})

		if i%3 == 0 {
			add(&command.CancelBackup{ID: id})
		}
	}

	c.Replay(t, entries...)
	return c
}

// get returns one page.
func get(t testing.TB, v *fsm.View, query url.Values) (ids []string, total int, next string) {
	t.Helper()
	q, err := backups().ParseQuery(v, query, nil)
	if err != nil {
		t.Fatalf("%v: %v", query, err)
	}

	rows, total, next := q.Page()
	for _, b := range rows {
		ids = append(ids, b.ID)
	}

	return ids, total, next
}

// all follows the cursors to the last page. between is called between two pages.
func all(t testing.TB, c *apitest.Cluster, query url.Values, between func()) (ids []string) {
	t.Helper()
	for {
		rows, _, next := get(t, c.State.Now(), query)
		ids = append(ids, rows...)
		if next == "" {
			query.Del("next")
			return ids
		}

		if query.Set("next", next); between != nil {
			between()
		}
	}
}

// All pages together have the rows that a plain loop finds, in order, and the total is right. There
// are enough rows for both ways of making a page.
func TestPagesAgreeWithAPlainLoop(t *testing.T) {
	large, small := full(t, MaxRowsToSort+100), full(t, 300)
	for _, c := range []struct {
		query string
		keep  func(b *fsm.Backup) bool
	}{
		{"", func(*fsm.Backup) bool { return true }},
		{"status=queued", func(b *fsm.Backup) bool { return b.Status == fsm.Queued }},
		{"status=queued&status=cancelled&client=cl1", func(b *fsm.Backup) bool { return b.Client == "cl1" }},
		{"client=cl1&client=cl2&status=cancelled", func(b *fsm.Backup) bool {
			return b.Status == fsm.Cancelled && (b.Client == "cl1" || b.Client == "cl2")
		}},
		{"q=B00123", func(b *fsm.Backup) bool { return strings.Contains(b.ID, "b00123") }},
		{"q=client+cl3", func(b *fsm.Backup) bool { return b.Client == "cl3" }},
		{"pinned=true", func(*fsm.Backup) bool { return false }},
	} {
		cluster, limit := large, "1000"
		if strings.Contains(c.query, "status") {
			cluster, limit = small, "70"
		}

		v := cluster.State.Now()
		for _, sort := range []string{"created_at", "-created_at", "client,-status", "-updated_at"} {
			var want []string
			for b := range v.Backups.All() {
				if c.keep(b) {
					want = append(want, b.ID)
				}
			}

			query, err := url.ParseQuery(c.query)
			if err != nil {
				t.Fatal(err)
			}

			query.Set("sort", sort)
			query.Set("limit", limit)
			got := all(t, cluster, query, nil)
			if !inOrder(v, got, sort) {
				t.Errorf("%v: not in order", query)
			}

			query.Set("limit", "1")
			if _, total, _ := get(t, v, query); total != len(want) {
				t.Errorf("%v: total %d, want %d", query, total, len(want))
			}

			slices.Sort(got)
			slices.Sort(want)
			if !slices.Equal(got, want) {
				t.Errorf("%v: %d rows, want %d", query, len(got), len(want))
			}
		}
	}
}

func inOrder(v *fsm.View, ids []string, sort string) bool {
	key := func(id string) string {
		b, _ := v.Backups.Get(id)
		switch strings.TrimPrefix(sort, "-") {
		case "created_at":
			return table.TimeKey(b.CreatedAt)
		case "updated_at":
			return table.TimeKey(table.Time(b.Index))
		default:
			return b.Client
		}
	}

	return slices.IsSortedFunc(ids, func(a, b string) int {
		if strings.HasPrefix(sort, "-") {
			a, b = b, a
		}
		return strings.Compare(key(a), key(b))
	})
}

// A row that exists all the time appears exactly once, even if others are added between the pages.
func TestCursorsWhileRowsAreAdded(t *testing.T) {
	for _, n := range []int{60, MaxRowsToSort + 100} {
		c, added := full(t, n), 0
		for _, sort := range []string{"created_at", "-created_at", "-client,created_at"} {
			var stay []string
			for b := range c.State.Now().Backups.All() {
				stay = append(stay, b.ID)
			}

			before := added
			query := url.Values{"sort": {sort}, "limit": {fmt.Sprint(min(maxLimit, 1+n/5))}}
			got := all(t, c, query, func() {
				for range 5 {
					added++
					c.Must(t, "user:admin", &command.CreateBackup{
						ID:     fmt.Sprintf("a-new-%d", added),
						Client: fmt.Sprintf("cl%d", rand.N(4)),
						Source: &fsm.Source{Paths: []string{"/srv"}},
					})
				}
			})

			seen := make(map[string]int)
			for _, id := range got {
				seen[id]++
			}

			for _, id := range stay {
				if seen[id] != 1 {
					t.Fatalf("%d rows sorted by %s: %s appears %d times", n, sort, id, seen[id])
				}
			}

			if added-before < 15 {
				t.Fatalf("only %d rows were added", added-before)
			}
		}
	}
}

func TestBadQueries(t *testing.T) {
	v := full(t, 3).State.Now()
	_, _, next := get(t, v, url.Values{"limit": {"1"}})
	for query, want := range map[string]string{
		"status=asleep":  "status: \"asleep\" is not one of queued, cancelled",
		"pinned=maybe":   "pinned: \"maybe\" is not one of true, false",
		"from=yesterday": "from: \"yesterday\" is not a time",
		"sort=colour": "sort: no such field \"colour\"; " +
			"there are created_at, updated_at, client, status",
		"limit=0":                      "limit: \"0\" is not a number from 1 to 1000",
		"limit=1001":                   "limit",
		"next=x":                       "next: this is no cursor",
		"sort=created_at&next=" + next: "next: this cursor belongs to a listing sorted by -created_at",
	} {
		params, err := url.ParseQuery(query)
		if err != nil {
			t.Fatal(err)
		}
		_, err = backups().ParseQuery(v, params, nil)
		if fsm.CodeOf(err) != fsm.Invalid || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s: got %v, want the code %q and the error to begin with %q", query, err, fsm.Invalid, want)
		}
	}
}

// Clients can send any text as a cursor.
func FuzzCursor(f *testing.F) {
	v := full(f, 3).State.Now()
	_, _, next := get(f, v, url.Values{"limit": {"1"}})
	f.Add(next)
	f.Add("")

	f.Fuzz(func(t *testing.T, s string) {
		q, err := backups().ParseQuery(v, url.Values{"next": {s}}, nil)
		if err != nil {
			if fsm.CodeOf(err) != fsm.Invalid {
				t.Errorf("%q: got %v, want the code %q", s, err, fsm.Invalid)
			}
			return
		}

		q.Page()
	})
}
