package sesam

import (
	"context"
	"encoding/json"
	"maps"
	"net/url"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
)

// Most resources have the same calls. Tasks have their own.
const taskResource = "backups/tasks"

// resourceByKind has the paths of the kinds.
var resourceByKind = map[fsm.RemoteKind]string{
	fsm.ServerGroup:      "groups",
	fsm.ServerUser:       "users",
	fsm.ServerACL:        "acls",
	fsm.ServerExternal:   "externalgroups",
	fsm.ServerCredential: "credentials",
	fsm.ServerLocation:   "locations",
	fsm.ServerClient:     "clients",
	fsm.ServerSchedule:   "schedules",
	fsm.ServerTask:       taskResource,
	fsm.ServerEvent:      "backupevents",
	taskGroupKind:        "backupgroups",
}

// keyMember returns the member that identifies the objects of a resource.
func keyMember(resource string) string {
	if resource == taskResource || resource == "schedules" {
		return "name"
	}
	return "id"
}

func keyValue(resource, key string) any {
	if keyMember(resource) == "name" {
		return key
	}
	return json.Number(key)
}

func forEachOf(ctx context.Context, c *rest.Client, resource string, visit func(rest.Object)) error {
	if resource == taskResource {
		return c.ForEach(ctx, rest.PathV2+"backups/findTasks", struct{}{}, visit)
	}
	return c.ForEach(ctx, rest.PathV2+resource, nil, visit)
}

// sendObject creates or updates an object, and returns the key in the response.
func sendObject(ctx context.Context, c *rest.Client, resource, verb string, members rest.Object) (string, error) {
	path, body := resource+"/"+verb, members
	if resource == taskResource {
		path = "backups/" + verb + "Task"
	}
	if path == "backups/updateTask" {
		body = rest.Object{"backupTask": members}
	}

	answer, err := c.Post(ctx, rest.PathV2+path, body)
	return answer.Object().Text(keyMember(resource)), err
}

// sendUpdate changes some members of a listed object. It adds the members that the public client sends with each
// update, because real servers are known to accept only that form. client is that of a task, as the server lists it.
func sendUpdate(ctx context.Context, c *rest.Client, resource string, row, client, changes rest.Object) error {
	body := rest.Object{keyMember(resource): row[keyMember(resource)]}
	switch resource {
	case taskResource:
		body["client"] = client
	case "backupevents":
		body["object"], body["mediaPool"] = row.Name("object"), nil
		if pool := row.Name("mediaPool"); pool != "" {
			body["mediaPool"] = pool
		}
	case "locations":
		body["name"] = row["name"]
	}

	maps.Copy(body, changes)
	_, err := sendObject(ctx, c, resource, "update", body)
	return err
}

func deleteObject(ctx context.Context, c *rest.Client, resource, key string) error {
	path, body := resource+"/delete", keyValue(resource, key)
	if resource == taskResource {
		path, body = "backups/"+url.PathEscape(key)+"/deleteTask", struct{}{}
	}

	_, err := c.Post(ctx, rest.PathV2+path, body)
	return err
}
