package task

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/fsm"
)

// withServerNames lets a request about a task or a client take SERVER/NAME, which can't be part of a path.
func withServerNames(kind fsm.RemoteKind, request command.Request) command.Request {
	return func(ctx context.Context, api command.API, ref string, edit ...command.Editor) (command.Response, error) {
		id, err := resolveRef(ctx, api, kind, ref)
		if err != nil {
			return nil, err
		}

		return request(ctx, api, id, edit...)
	}
}

// resolveRef returns the id of the object that SERVER/NAME names. It returns other references as they are.
func resolveRef(ctx context.Context, api command.API, kind fsm.RemoteKind, ref string) (string, error) {
	server, name, isQualified := strings.Cut(ref, "/")
	if !isQualified || server == "" {
		return ref, nil
	}

	type page struct {
		Items []struct{ ID, Name string }
		Next  *string
	}

	var next *string
	for {
		origin := &[]string{server}
		list := command.Query(command.API.ListTasks, &client.ListTasksParams{Origin: origin, Q: &name, Next: next})
		if kind == fsm.ServerClient {
			list = command.Query(command.API.ListClients,
				&client.ListClientsParams{Origin: origin, Q: &name, Next: next})
		}

		found, _, err := command.Decode[page](list(ctx, api, ""))
		if err != nil {
			return "", err
		}

		for _, item := range found.Items {
			if item.Name == name {
				return item.ID, nil
			}
		}

		if next = found.Next; format.Value(next) == "" {
			return "", fsm.Errorf(fsm.NotFound, "%s has no %s %q; see bcm %[2]s list --origin %[1]s",
				server, kind, name)
		}
	}
}

// eventsText returns a line for each event of a server's task.
func eventsText(events []client.TaskEvent) string {
	var lines []string
	for _, e := range events {
		line := fmt.Sprintf("%s: %s to %s", cmp.Or(e.Schedule, "by hand"), e.Level, cmp.Or(e.Pool, "no pool"))
		if e.Group != nil {
			line += ", with the group " + *e.Group
		}
		if !e.Enabled {
			line += " (starts nothing)"
		}

		lines = append(lines, line)
	}

	return strings.Join(lines, "\n")
}
