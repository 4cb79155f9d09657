package backupapi_test

import (
	"strings"
	"testing"

	"bcm/api/resttest"
	"bcm/pki"
)

// Secrets of commands are encrypted in the state, and no response contains them.
func TestSecretsOfCommands(t *testing.T) {
	env := resttest.New(t)
	const word = "correct horse"
	env.Want(t, 201, "POST", "/v1/clients", `{"name":"db-1"}`)

	for _, c := range []struct{ method, path, body string }{
		{
			method: "POST",
			path:   "/v1/tasks",
			body: `{"name":"dump","client":"db-1","source":{"command":["pg_dump"],"name":"x"},` +
				`"command_user":"postgres","secrets":{"PGPASSWORD":"` +
				word + `"}}`,
		},
		{method: "PATCH", path: "/v1/tasks/dump", body: `{"secrets":{"PGPASSWORD":"` + word + `"}}`},
		{
			method: "POST",
			path:   "/v1/backups",
			body: `{"client":"db-1","source":{"command":["pg_dump"],"name":"x"},"secrets":{"PGPASSWORD":"` +
				word + `"}}`,
		},
		{method: "GET", path: "/v1/tasks/dump", body: ""},
		{method: "GET", path: "/v1/tasks", body: ""},
		{method: "GET", path: "/v1/backups", body: ""},
	} {
		answer := env.Ask(t, c.method, c.path, c.body)
		if answer.Code >= 300 || strings.Contains(answer.Body.String(), word) {
			t.Errorf("%s %s: got %d %s, want status less than 300 and no %q in the body",
				c.method, c.path, answer.Code, answer.Body, word)
		}
	}

	task, ok := env.Current().Tasks.Find("dump")
	switch {
	case !ok:
		t.Fatal("Tasks.Find(dump) finds nothing")
	case task.Commands.User != "postgres":
		t.Fatalf("task.Commands.User = %q, want postgres", task.Commands.User)
	case len(task.Commands.Secrets) != 1:
		t.Fatalf("task.Commands.Secrets = %+v, want a length of 1", task.Commands.Secrets)
	}

	secret := task.Commands.Secrets[0]
	plain, err := pki.Open(env.Key, "command/"+secret.ID, secret.Sealed)
	if err != nil || string(plain) != word {
		t.Errorf("got %q, %v, want no error and plain %q", plain, err, word)
	}
}
