package backupapi_test

import (
	"encoding/json"
	"net/url"
	"slices"
	"testing"

	"bcm/api/backend"
	"bcm/api/rest"
	"bcm/api/resttest"
)

func TestPagesOfDirectory(t *testing.T) {
	env := resttest.Populated(t)
	list := func(query string) (page rest.List[backend.File]) {
		t.Helper()
		rec := env.Ask(t, "GET", "/v1/backups/b1/files?path=/numbered"+query, "")
		err := json.Unmarshal(rec.Body.Bytes(), &page)
		if err != nil || rec.Code != 200 {
			t.Fatalf("%s: got status %d and %v, want a list", query, rec.Code, err)
		}

		return page
	}

	all := resttest.NumberedFiles()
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
		env.Want(t, 422, "GET", "/v1/backups/b1/files?"+query, "")
	}
}
