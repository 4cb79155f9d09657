package loginapi_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

type object = map[string]any

// grid is a manager's API with shorter ways to ask it.
type grid struct {
	*resttest.Env
	t *testing.T
}

func newGrid(t *testing.T) grid {
	t.Helper()
	return grid{resttest.New(t), t}
}

// as sends a request with a token, or without one for "", and checks the status.
func (g grid) as(token string, status int, request string, body any) object {
	g.t.Helper()

	text := ""
	if body != nil {
		data, err := json.Marshal(body)
		if err != nil {
			g.t.Fatal(err)
		}
		text = string(data)
	}

	if token != "" {
		token = "Bearer " + token
	}

	method, path, _ := strings.Cut(request, " ")

	return g.Want(g.t, status, method, path, text, "Authorization", token)
}

// do sends a request as the administrator.
func (g grid) do(status int, request string, body any) object {
	g.t.Helper()
	return g.as(g.Token, status, request, body)
}

func (g grid) logIn(status int, name, password string) object {
	g.t.Helper()
	return g.as("", status, "POST /v1/login", object{"name": name, "password": password})
}

// session logs a user in and returns the token.
func (g grid) session(name, password string) string {
	g.t.Helper()
	return fmt.Sprint(g.logIn(200, name, password)["token"])
}

func (g grid) addUser(name string, groups ...string) {
	g.t.Helper()
	g.Must(g.t, "user:admin", &command.CreateUser{
		ID:       "u-" + name,
		Name:     name,
		Groups:   groups,
		Password: resttest.AdminHash(),
	})
}

// has checks that the text of a value contains some words.
func (g grid) has(value any, words ...string) {
	g.t.Helper()
	for _, word := range words {
		if !strings.Contains(fmt.Sprint(value), word) {
			g.t.Errorf("got %v, want %q in it", value, word)
		}
	}
}

// sync confirms the users of the provider corp, and checks the changes.
func (g grid) sync(options object, want string) {
	g.t.Helper()

	var got []string
	changes, _ := g.do(200, "POST /v1/providers/corp/sync", options)["changes"].([]any)
	for _, c := range changes {
		got = append(got, fmt.Sprint(c.(object)["action"], " ", c.(object)["user"]))
	}

	if !sameWords(got, want) {
		g.t.Errorf("got the changes %q, want %q", got, want)
	}
}

func sameWords(got []string, want string) bool {
	for _, change := range got {
		if !strings.Contains(want, change) {
			return false
		}
	}

	return len(got) == len(strings.FieldsFunc(want, func(r rune) bool { return r == ',' }))
}

func (g grid) user(name string) *fsm.User {
	g.t.Helper()
	u, ok := g.Current().Users.Named(name)
	if !ok {
		g.t.Fatalf("got no user %s, want one", name)
	}

	return u
}

func (g grid) hasAlert(kind string) bool {
	return strings.Contains(fmt.Sprint(g.Alerts(g.t)), kind)
}
