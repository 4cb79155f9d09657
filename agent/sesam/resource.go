package sesam

import (
	"context"
	"encoding/json"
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
func sendObject(ctx context.Context, c *rest.Client, resource, verb string, body rest.Object) (string, error) {
	path := resource + "/" + verb
	if resource == taskResource {
		path = "backups/" + verb + "Task"
	}

	answer, err := c.Post(ctx, rest.PathV2+path, body)
	return answer.Object().Text(keyMember(resource)), err
}

func deleteObject(ctx context.Context, c *rest.Client, resource, key string) error {
	path, body := resource+"/delete", keyValue(resource, key)
	if resource == taskResource {
		path, body = "backups/"+url.PathEscape(key)+"/deleteTask", struct{}{}
	}

	_, err := c.Post(ctx, rest.PathV2+path, body)
	return err
}
