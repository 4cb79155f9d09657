package sesam

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
)

// It is unknown what deleting a client or a task does to its savesets. So it is deleted only if the cluster's memory,
// the task's state and a fresh read of all results agree that it has none. Otherwise it is disabled.

// remove deletes or disables an object. row is nil if the server doesn't list it.
func (c *changer) remove(ctx context.Context, o *fsm.DefinedObject, row rest.Object) error {
	resource := resourceByKind[o.Kind]
	key := rest.Object{"id": o.Remote, "name": o.Name}.Text(keyMember(resource))

	if row != nil && o.Kind != fsm.ServerEvent {
		stays, err := c.disableIfUsed(ctx, o, row)
		if stays || err != nil {
			return err
		}
	}
	if row != nil {
		if err := deleteObject(ctx, c.Client, resource, key); err != nil {
			return err
		}
	}

	_, err := c.readBack(ctx, resource, key)
	if !rest.IsNotFound(err) && !errors.Is(err, errNotStored) {
		return cmp.Or(err, errors.New("the server still has it; remove it on the server"))
	}
	if o.Kind == fsm.ServerEvent {
		return nil
	}

	return c.removeLists(ctx, o.Kind, key, o.Remote)
}

// removeLists removes the lists of a deleted object, because the next one with its id or name would get them.
func (c *changer) removeLists(ctx context.Context, kind fsm.RemoteKind, keys ...string) error {
	for _, key := range slices.Compact(keys) {
		list, err := c.findList(ctx, kind, key)
		if err == nil && list != nil {
			err = removeObject(ctx, c.Client, fsm.ServerACL, list.Text("id"))
		}
		if err != nil {
			return err
		}
	}

	return nil
}

// disableIfUsed disables a task, or a client with its tasks, and reports whether it must stay.
func (c *changer) disableIfUsed(ctx context.Context, o *fsm.DefinedObject, row rest.Object) (stays bool, _ error) {
	tasks, err := c.list(ctx, fsm.ServerTask)
	if err != nil {
		return false, err
	}

	stays = o.HasRun
	for name, task := range tasks { // first, so that no schedule starts one after the results are read
		if !c.owns(task) || o.Kind == fsm.ServerTask && name != o.Name {
			continue
		}
		if task, err = c.update(ctx, fsm.ServerTask, task, rest.Object{"exec": false}); err != nil {
			return false, err
		}
		if task.Bool("exec", true) {
			c.enabled = append(c.enabled, name)
		}

		stays = stays || o.Kind == fsm.ServerClient || stateOf(task.Name("resultsSts")) != ""
	}

	why := "it has savesets"
	if !stays {
		if why, err = c.findSavesets(ctx, o); why == "" {
			return false, err
		}
	}

	if len(c.enabled) > 0 {
		return true, fmt.Errorf("it is not removed, because %s, and %w", why, c.stillEnabled())
	}

	c.warnings = []string{fmt.Sprintf("task %s is disabled instead of removed, because %s", o.Name, why)}
	if o.Kind == fsm.ServerClient {
		c.warnings[0] = fmt.Sprintf("client %s is retired and its tasks are disabled; it is not removed, because %s",
			row.Text("name"), why)
	}

	return true, nil
}

// findSavesets says why a client or task may have savesets. It returns "" if it has none.
func (c *changer) findSavesets(ctx context.Context, o *fsm.DefinedObject) (why string, err error) {
	unseen := maps.Clone(c.rows[fsm.ServerTask]) // without a result of each of these, the list is capped
	maps.DeleteFunc(unseen, func(_ string, task rest.Object) bool {
		return !task.Bool("exec", true) || !isGood(stateOf(task.Name("resultsSts")))
	})

	meter := rest.Meter{Timeout: resultsTimeout}
	err = c.ForEach(meter.Watch(ctx), rest.PathV2+"backups", nil, func(result rest.Object) {
		owner, id := result.Name("task"), ""
		delete(unseen, owner)
		if r := runOf(result); o.Kind == fsm.ServerClient {
			owner, id = r.client, r.clientID
		}

		if strings.EqualFold(owner, o.Name) || id == o.Remote {
			why = "it has savesets"
		} else if owner+id == "" && isBackup(result) {
			meter.Skipped++
		}
	})

	if why == "" && !errors.Is(err, rest.ErrUnreachable) && (err != nil || meter.Skipped+len(unseen) > 0) {
		return "it may have savesets: not all results can be read", nil //nolint:nilerr // the object stays
	}

	return why, err
}
