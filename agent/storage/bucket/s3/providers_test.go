package s3_test

import (
	"fmt"
	"net/http"
	"net/url"
	"testing"
	"testing/synctest"

	"bcm/agent/storage/bucket/s3"
)

// Tencent COS accepts no other form.
func TestBucketInTheHostName(t *testing.T) {
	for virtual, want := range map[bool]string{false: "s3.test/backups/a", true: "backups.s3.test/a"} {
		synctest.Test(t, func(t *testing.T) {
			got := make(chan string, 1)
			client := scripted(t, s3.Config{VirtualHost: virtual}, func(w http.ResponseWriter, r *http.Request) {
				got <- r.Host + r.URL.Path
				succeed(w, r, 0)
			})

			if _, err := client.Head(t.Context(), "a", ""); err != nil {
				t.Fatal(err)
			}
			if address := <-got; address != want {
				t.Errorf("got a request for %s, want %s", address, want)
			}
		})
	}
}

// Ceph encodes the keys of a page of versions, but not the marker of the next page.
func TestPlusInThePrefix(t *testing.T) {
	const page = "<ListVersionsResult><EncodingType>url</EncodingType><IsTruncated>%t</IsTruncated>" +
		"<NextKeyMarker>%s</NextKeyMarker><Version><Key>%s</Key></Version></ListVersionsResult>"

	for provider, marker := range map[string]string{"Amazon": url.QueryEscape("c++/a"), "Ceph": "c++/a"} {
		t.Run(provider, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				client := scripted(t, s3.Config{Prefix: "c++"}, func(w http.ResponseWriter, r *http.Request) {
					if r.URL.Query().Get("key-marker") < "c++/a" {
						fmt.Fprintf(w, page, true, marker, url.QueryEscape("c++/a"))
					} else {
						fmt.Fprintf(w, page, false, "", url.QueryEscape("c++/b"))
					}
				})

				wantListing(t, client.ListVersions(t.Context(), ""), []string{"a", "b"})
			})
		})
	}
}
