package identity_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/api/identity"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

// recorder is a cluster that, like a real one, still takes commands whose context has ended.
type recorder struct {
	view    *fsm.View
	applied []fsm.Command
}

func (r *recorder) View(context.Context, fsm.Freshness) (*fsm.View, error) { return r.view, nil }

func (r *recorder) Apply(_ context.Context, _ string, cmd fsm.Command) (fsm.Result, error) {
	r.applied = append(r.applied, cmd)
	return fsm.Result{}, nil
}

func TestEndOfATermIsNoFailureOfTheProvider(t *testing.T) {
	term, end := context.WithCancel(t.Context())
	end()

	provider := httptest.NewTLSServer(http.NotFoundHandler())
	defer provider.Close()

	env := fsmtest.Populated(t)
	settings := fsm.ProviderSettings{Issuer: provider.URL, ClientID: "bcm"}
	env.MustApply("user:root", &command.PutProvider{ID: "corp", Name: "corp", Settings: settings})

	cluster := &recorder{view: env.View()}
	confirmer := identity.Confirmer{Cluster: cluster, Now: time.Now, Log: hclog.NewNullLogger()}

	if err := confirmer.Run(term); err != nil {
		t.Fatal(err)
	}
	if len(cluster.applied) > 0 {
		t.Errorf("got the command %+v, want none", cluster.applied[0])
	}
}
