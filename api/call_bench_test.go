package api_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// BenchmarkCall measures the CPU cost of a request inside the API, without network and other
// managers.
func BenchmarkCall(b *testing.B) {
	env := resttest.New(b)
	env.Must(b, "user:admin", &command.CreateClient{
		ID:         "c1",
		Name:       "load",
		Repository: fsm.NewRepository{ID: "r1", Password: []byte("x")},
	})

	for _, of := range []struct{ name, method, path, body string }{
		{"read", http.MethodGet, "/v1/clients/load?consistent", ""},
		{"write", http.MethodPatch, "/v1/clients/load", `{"labels":{"call":"7"}}`},
	} {
		b.Run(of.name, func(b *testing.B) {
			b.ReportAllocs()
			handler := env.API.Handler()
			for b.Loop() {
				r := httptest.NewRequest(of.method, of.path, nil)
				r.Body = io.NopCloser(strings.NewReader(of.body))
				r.ContentLength = int64(len(of.body))
				r.Header.Set("Authorization", "Bearer "+env.Token)

				if of.body != "" {
					r.Header.Set("Content-Type", "application/json")
				}
				rec := httptest.NewRecorder()
				if handler.ServeHTTP(rec, r); rec.Code != http.StatusOK {
					b.Fatal(rec.Code, rec.Body)
				}
			}
		})
	}
}

// The judge of approvals must not depend on the size of the state.
func BenchmarkWriteWithApprovals(b *testing.B) {
	const tasks = 3000
	env := resttest.Golden(b)

	var creations []fsm.Command
	for i := range tasks {
		creations = append(creations, &command.CreateTask{
			ID:       fmt.Sprint("many-", i),
			Name:     fmt.Sprint("many-", i),
			Client:   "c1",
			Source:   fsm.Source{Paths: []string{fmt.Sprint("/srv/", i)}},
			Schedule: "nightly",
		})
	}

	env.ApplyMany(b, creations)
	for i := 0; b.Loop(); i++ {
		body := fmt.Sprintf(`{"labels":{"call":"%d"}}`, i)
		if rec := env.Ask(b, "PATCH", fmt.Sprint("/v1/tasks/many-", i%tasks), body); rec.Code != 200 {
			b.Fatalf("got %d %s", rec.Code, rec.Body)
		}
	}
}
