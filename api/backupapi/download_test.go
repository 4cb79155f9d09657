package backupapi_test

import (
	"testing"

	"bcm/api/resttest"
)

// An interrupted download can be resumed as long as the file is the same.
func TestDownloadInParts(t *testing.T) {
	env := resttest.Populated(t)
	const path = "/v1/backups/b1/files/content?path=/a.txt"
	whole := env.Ask(t, "GET", path, "")
	etag := whole.Header().Get("ETag")
	switch {
	case whole.Code != 200:
		t.Fatalf("status %d, want 200: %s", whole.Code, whole.Body)
	case whole.Body.String() != "hello":
		t.Fatalf("whole.Body = %q, want hello", whole.Body.String())
	case etag == "":
		t.Fatal("etag is empty, want a value")
	case whole.Header().Get("Accept-Ranges") != "bytes":
		t.Fatalf("Accept-Ranges = %q, want bytes", whole.Header().Get("Accept-Ranges"))
	case whole.Header().Get("Content-Length") != "5":
		t.Fatalf("Content-Length = %q, want 5", whole.Header().Get("Content-Length"))
	}

	for _, c := range []struct {
		headers []string
		status  int
		body    string
	}{
		{[]string{"Range", "bytes=2-"}, 206, "llo"},
		{[]string{"Range", "bytes=1-2"}, 206, "el"},
		{[]string{"Range", "bytes=-1"}, 206, "o"},
		{[]string{"Range", "bytes=2-", "If-Range", etag}, 206, "llo"},
		{[]string{"Range", "bytes=2-", "If-Range", `"another"`}, 200, "hello"},
		{[]string{"Range", "bytes=5-"}, 416, ""},
		{[]string{"Range", "bytes=0-0,2-2"}, 200, "hello"},
		{[]string{"If-None-Match", etag}, 304, ""},
	} {
		got := env.Ask(t, "GET", path, "", c.headers...)
		if got.Code != c.status || c.body != "" && got.Body.String() != c.body {
			t.Errorf("%v: %d %q", c.headers, got.Code, got.Body)
		}
	}
}
