package sesam

import (
	"context"
	"maps"
	"slices"
	"strings"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/fsm/sesamdoc"
)

// guessedFields has a value for the members that a move or an edit writes without evidence, by the trial's object.
var guessedFields = map[string]rest.Object{
	"location": {"describe": trialComment, "usercomment": trialComment},
	"client":   {"permit": false, "accessMode": "CTRL", "macAddress": "00:00:5e:00:53:01", "vmName": "none"},
	"schedule": {"endTime": 3_600_000, "duration": 3_600_000, "endDate": 4_102_444_800_000},
	"task":     {"exclude": "/none", "backupOptions": "-v", "restoreOptions": "-v", "usercomment": trialComment},
	"event":    {"exec": false, "usercomment": trialComment, "fdiType": map[string]any{"value": "C", "cfdi": "COPY"}},
}

// tryCopiedFields writes each guessed member by itself. A member that the server doesn't show is never copied from it.
func (t *trial) tryCopiedFields(ctx context.Context) finding {
	if f, lacking := t.lacks("location", "client", "schedule", "task", "event"); lacking {
		return f
	}

	var refused []string
	for _, noun := range slices.Sorted(maps.Keys(guessedFields)) {
		o, fields := t.object(noun), rest.Object{}
		for member, value := range guessedFields[noun] {
			if _, isShown := o.row[member]; isShown {
				fields[member] = value
			}
		}

		wanted := sesamdoc.Parse(fields.Encode())
		for _, member := range slices.Sorted(maps.Keys(wanted)) {
			holds := func(row rest.Object) bool { return row.Normal(member) == wanted.Normal(member) }
			if err := t.readBack(ctx, o, t.set(ctx, o, member, wanted[member]), holds); err != nil {
				refused = append(refused, noun+" "+member)
			}
		}
	}

	if len(refused) > 0 {
		return fails("the server refuses or ignores: %s", strings.Join(refused, ", "))
	}

	return works("the server takes the fields that a move copies")
}

// tryPartialTaskUpdate changes the task and its event in the form that moves and edits use.
func (t *trial) tryPartialTaskUpdate(ctx context.Context) finding {
	if f, lacking := t.lacks("task", "event"); lacking {
		return f
	}

	for _, kind := range []fsm.RemoteKind{fsm.ServerTask, fsm.ServerEvent} {
		o := t.object(string(kind))
		before := o.row
		keepsAll := func(row rest.Object) bool { return len(row.Lacks(kind, before)) == 0 && row.MayNameTask() }

		if err := t.readBack(ctx, o, t.set(ctx, o, "name", t.name), keepsAll); err != nil {
			return failedStep(o.noun, err)
		}
	}

	return works("the task and its event keep the fields that an update leaves out")
}
