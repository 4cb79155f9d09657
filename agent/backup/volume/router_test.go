package volume_test

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"bcm/agent/backup/volume"
	"bcm/agent/storage/blob"
)

// emptyStorage answers that it has no packs. It lists the markers of the given volumes.
func emptyStorage(t *testing.T, marked ...string) *httptest.Server {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasSuffix(r.URL.Path, "/") {
			w.Header().Set(blob.HeaderError, blob.CodeMissing)
			w.WriteHeader(http.StatusNotFound)
			return
		}

		for _, namespace := range marked {
			fmt.Fprintf(w, `{"name":"bcm.volume.%s"}`+"\n", namespace)
		}
		fmt.Fprintf(w, `{"end":true,"count":%d}`+"\n", len(marked))
	}))

	t.Cleanup(server.Close)
	return server
}

func TestPackIsMissingOnlyIfEveryVolumeSaysSo(t *testing.T) {
	storage := emptyStorage(t, "v2")
	second := volume.Location{Namespace: "v2", URL: storage.URL, HTTP: storage.Client()}
	incomplete := second
	incomplete.Incomplete = true

	tests := []struct {
		name string
		set  volume.Set
		want error
	}{
		{name: "all have answered", set: volume.Fixed(second), want: blob.ErrMissing},
		{name: "one is unknown", set: volume.Fixed(), want: blob.ErrUnavailable},
		{name: "one is offline", set: volume.Fixed(volume.Location{Namespace: "v2"}), want: blob.ErrUnavailable},
		{name: "one is incomplete", set: volume.Fixed(incomplete), want: blob.ErrUnavailable},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			first, err := blob.NewClient(storage.Client(), []string{storage.URL}, "v1", blob.Options{})
			if err != nil {
				t.Fatal(err)
			}

			ctx := volume.WithSet(t.Context(), test.set, blob.Fence{})
			_, err = volume.NewRouter(first, "v1", blob.Options{}).Stat(ctx, "p1")
			if !errors.Is(err, test.want) {
				t.Errorf("got %v, want %v", err, test.want)
			}
			if test.want != blob.ErrMissing && errors.Is(err, blob.ErrMissing) {
				t.Errorf("got %v, want an error that doesn't call the pack missing", err)
			}
		})
	}
}
