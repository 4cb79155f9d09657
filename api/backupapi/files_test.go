package backupapi_test

import (
	"fmt"
	"testing"

	"bcm/api/resttest"
)

func TestHeadAndRangesOfAFile(t *testing.T) {
	env := resttest.Golden(t)
	for _, c := range []struct{ method, ranges, want string }{
		{"HEAD", "", "200 5 0"},
		{"HEAD", "bytes=1-2", "200 5 0"},
		{"GET", "lines=1-2", "200 5 5"},
		{"GET", "bytes=0-0,2-3", "200 5 5"},
		{"GET", "Bytes=1-2", "206 2 2"},
	} {
		before := env.Current().Events.Len()
		res := env.Ask(t, c.method, "/v1/backups/b1/files/content?path=/a.txt", "", "Range", c.ranges)
		if got := fmt.Sprintf("%d %s %d", res.Code, res.Header().Get("Content-Length"), res.Body.Len()); got != c.want {
			t.Errorf("%v: got the status, length and bytes %s", c, got)
		}
		if isAudited := env.Current().Events.Len() > before; isAudited != (c.method == "GET") {
			t.Errorf("%v: counts as a download: %v", c, isAudited)
		}
	}
}
