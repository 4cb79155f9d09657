package api

import (
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"

	"bcm/api/backend"
	"bcm/api/rest"
)

// pageOfFiles returns a page of a sorted directory.
func pageOfFiles(page backend.FilePage, all []backend.File) backend.FileListing {
	first, _ := slices.BinarySearchFunc(all, page.From, func(f backend.File, name string) int {
		return strings.Compare(f.Name, name)
	})

	listing := backend.FileListing{Files: all[first:]}
	if len(listing.Files) > page.Limit {
		listing.Files, listing.Next = listing.Files[:page.Limit], listing.Files[page.Limit].Name
	}
	if page.Count {
		listing.Total = len(all)
	}

	return listing
}

// numberedFiles returns a directory with more entries than the API reads at once.
func numberedFiles() []backend.File {
	all := make([]backend.File, 20_003)
	for i := range all {
		all[i].Name = fmt.Sprintf("%05d", i)
	}

	return all
}

func TestPagesOfDirectory(t *testing.T) {
	w := newPopulatedEnv(t)
	list := func(query string) (page rest.List[backend.File]) {
		t.Helper()
		rec := w.ask(t, "GET", "/v1/backups/b1/files?path=/numbered"+query, "")
		err := json.Unmarshal(rec.Body.Bytes(), &page)
		if err != nil || rec.Code != 200 {
			t.Fatalf("%s: got status %d and %v, want a list", query, rec.Code, err)
		}

		return page
	}

	all := numberedFiles()
	first := list("&limit=2")
	for query, want := range map[string][]backend.File{
		"":                      all,
		"&limit=3&start=10000a": all[10_001:10_004],
		"&limit=9&start=20001":  all[20_001:],
		"&limit=1&start=z":      nil,
		"&limit=2&next=" + url.QueryEscape(first.Next): all[2:4],
	} {
		got := list(query)
		sameNames := slices.EqualFunc(got.Items, want, func(a, b backend.File) bool { return a.Name == b.Name })
		if !sameNames || got.Total != len(all) {
			t.Errorf("%q: got %d of %d entries, want %d of %d", query, len(got.Items), got.Total, len(want), len(all))
		}

		wantNext := len(want) > 0 && want[len(want)-1].Name != "20002"
		if (got.Next != "") != wantNext {
			t.Errorf("%q: got the cursor %q, want one: %v", query, got.Next, wantNext)
		}
	}

	for _, query := range []string{"limit=0", "limit=1001", "limit=x", "next=x", "next=MTIz"} {
		w.want(t, 422, "GET", "/v1/backups/b1/files?"+query, "")
	}
}
