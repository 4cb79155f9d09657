package api_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/api/openapi"
	"bcm/api/proxy"
	"bcm/api/rest"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/pki"
)

// Every route that the router serves is in the table and needs a right.
func TestEveryRouteHasARight(t *testing.T) {
	env := resttest.New(t)
	known := append(fsm.Rights(), fsm.SelfRight, openapi.Anyone)
	rights := make(map[string]fsm.Right)
	ids := make(map[string]bool)
	for _, r := range env.API.Routes {
		methods := r.Methods()
		if strings.HasPrefix(r.Path, proxy.Root) {
			methods = nil // these requests bypass the router
		}

		for _, m := range methods {
			rights[m+" "+r.Path] = r.Right
		}

		if ids[r.ID] {
			t.Errorf("two routes have the operation id %s", r.ID)
		}

		ids[r.ID] = true
	}

	served := env.API.ServedRoutes()
	for _, r := range served {
		if right := rights[r]; !slices.Contains(known, right) {
			t.Errorf("%s has the unknown right %q", r, right)
		}
	}

	if len(served) != len(rights) || len(served) < 70 {
		t.Errorf("%d routes are served, but %d are in the table", len(served), len(rights))
	}
}

// The API does not start if a route in the table has no right.
func TestRouteWithoutRightIsRejected(t *testing.T) {
	for name, table := range map[string][]rest.Route{
		"no right": {rest.Get("/v1/x", "", "x", "", nil)},
		"unknown":  {rest.Get("/v1/x", "x:read", "x", "", nil)},
	} {
		if err := rest.CheckRouteRights(table); err == nil {
			t.Errorf("%s: the table was accepted", name)
		}
	}
}

// tried returns a method that the route accepts.
func tried(r rest.Route) string {
	if r.Method == openapi.AnyMethod {
		return http.MethodPost
	}
	return r.Method
}

// stranger is a client without the right to a request.
type stranger struct {
	name   string
	token  string
	status int
	code   fsm.Code
}

func strangers(t *testing.T, env *resttest.Env) []stranger {
	t.Helper()
	ended := pki.NewBearer(pki.BearerAPI)
	revoked := pki.NewBearer(pki.BearerAPI)
	env.Must(
		t,
		"system:test",
		&command.CreateToken{
			ID:   "ended",
			Kind: fsm.APIToken,
			Hash: pki.HashSecret(ended),
			User: "u-ada",
			TTL:  time.Minute,
		},
		&command.CreateToken{
			ID:   "revoked",
			Kind: fsm.APIToken,
			Hash: pki.HashSecret(revoked),
			User: "u-ada",
		},
		&command.RevokeToken{ID: "revoked"},
		&command.CreateUser{ID: "u-nil", Name: "nil", Password: resttest.AdminHash()},
	)

	all := []stranger{
		{"without a token", "", 401, fsm.Unauthorized},
		{"with an unknown token", pki.NewBearer(pki.BearerAPI), 401, fsm.Unauthorized},
		{"with an expired token", ended, 401, fsm.Unauthorized},
		{"with a revoked token", revoked, 401, fsm.Unauthorized},
		{"with a join token", "join n1", 401, fsm.Unauthorized},
		{"with a disabled user's token", env.SpeaksFor(t, "u-bob"), 401, fsm.Unauthorized},
		{"without the right", env.SpeaksFor(t, "u-nil"), 403, fsm.Denied},
	}

	env.Tick(2 * time.Minute)
	return all
}

// Every route refuses unauthorized requests, which change nothing but the audit trail.
func TestRoutesRefuseUnauthorizedRequests(t *testing.T) {
	env := resttest.Populated(t)
	unwanted := strangers(t, env)
	before := env.Current()

	for _, r := range env.API.Routes {
		path := strings.NewReplacer("{backup}", "b1", "{node}", "n1", "{user}", "ada", "{client}",
			"c1", "{task}", "files").Replace(
			r.Path)
		for _, s := range unwanted {
			if r.Right == openapi.Anyone || r.Right == fsm.SelfRight && s.status == 403 {
				continue
			}
			authorization := ""
			if s.token != "" {
				authorization = "Bearer " + s.token
			}

			rec := env.Ask(t, tried(r), path, "", "Authorization", authorization)
			got := resttest.ProblemIn(t, rec)
			if rec.Code != s.status || got.Code != s.code {
				t.Errorf("%s %s %s: %d %s", r.Method, path, s.name, rec.Code, got.Code)
			}
			if s.status == 403 && !strings.Contains(got.Detail, string(r.Right)) {
				t.Errorf("%s %s: the error does not name the right %s: %s", r.Method, path, r.Right, got.Detail)
			}
			if s.status == 401 && rec.Header().Get("WWW-Authenticate") == "" {
				t.Errorf("%s %s %s: no WWW-Authenticate header", r.Method, path, s.name)
			}
		}
	}

	for i, rows := range env.Current().StoredTables() {
		if rows.Name() != before.Events.Name() && rows.Sum() != before.StoredTables()[i].Sum() {
			t.Errorf("a refused request changed the %s", rows.Name())
		}
	}
}

// The right of a route is sufficient: a user with only this right gets through.
func TestRightOfRouteIsSufficient(t *testing.T) {
	env := resttest.Populated(t)
	tokens := make(map[fsm.Right]string)
	for i, right := range fsm.Rights() {
		name := "only-" + strings.ReplaceAll(string(right), ":", "-")
		env.Must(
			t,
			"user:admin",
			&command.CreateGroup{
				ID:     name,
				Name:   name,
				Rights: []fsm.Right{right},
				Rank:   i,
			},
			&command.CreateUser{
				ID:       name,
				Name:     name,
				Groups:   []string{name},
				Password: resttest.AdminHash(),
			},
		)

		tokens[right] = env.SpeaksFor(t, name)
	}

	for _, r := range env.API.Routes {
		token, ok := tokens[r.Right]
		if !ok || r.ID == "stream" || r.ID == "followLog" { // these responses do not end
			continue
		}

		rec := env.Ask(t, tried(r), strings.NewReplacer("{", "", "}", "").Replace(r.Path), "",
			"Authorization", "Bearer "+token)
		switch {
		case r.ID == "applyConfig": // it also needs a right to change something
		case rec.Code == http.StatusForbidden:
			t.Errorf("%s %s with %s: status %d, want anything but %v: %s",
				r.Method, r.Path, r.Right, rec.Code, http.StatusForbidden, rec.Body)
		case rec.Code == http.StatusUnauthorized:
			t.Errorf("%s %s with %s: status %d, want anything but %v: %s",
				r.Method, r.Path, r.Right, rec.Code, http.StatusUnauthorized, rec.Body)
		case rec.Code >= 500:
			t.Errorf("%s %s with %s: status %d, want less than 500: %s", r.Method, r.Path, r.Right, rec.Code, rec.Body)
		}
	}
}
