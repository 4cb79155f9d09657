package machine

import (
	"reflect"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

// CheckVersion returns an error when a command, one of its fields or one of its values is newer than the active
// format. An outdated state accepts only the command that raises its format.
func CheckVersion(v *fsm.View, cmd fsm.Command) error {
	if a, ok := cmd.(*CreateApproval); ok { // the command that awaits approval must be permitted as well
		held, err := DecodeCommand(fsm.Entry{Kind: a.Kind, Body: a.Body})
		if err != nil {
			return fsm.InvalidField("kind", "%v", err)
		}
		return CheckVersion(v, held)
	}

	switch cmd.(type) {
	case *command.RaiseVersion, *command.InitCluster:
		return nil // these commands activate their own format
	}

	if err := v.CheckFormat(); err != nil {
		return err
	}

	needed := max(kindsByType[reflect.TypeOf(cmd)].Since, versionedFields.Newest(cmd))
	if needed <= v.Version() {
		return nil
	}

	if m := v.ManagerBefore(needed); m != nil {
		return fsm.Errorf(fsm.Unavailable,
			"manager %s runs version %s, which does not understand this change yet; update or remove it",
			m.Ref(), m.Version)
	}

	if name := v.AbsentManager(); name != "" {
		return fsm.Errorf(fsm.Unavailable,
			"this change needs version %d of the stored formats, which waits for manager %s; start or remove it",
			needed, name)
	}

	return fsm.Errorf(fsm.Unavailable,
		"the managers are about to activate version %d of the stored formats; try again in a moment",
		needed)
}

// ClearNewerFields clears the fields of a command that are newer than the active version. Nodes may
// run a newer program than the managers, and their reports are stored without the fields
// that the state does not have yet.
func ClearNewerFields(v *fsm.View, cmd fsm.Command) { versionedFields.ClearNewer(cmd, v.Version()) }

// DecodeReport decodes the command of an entry that a node sent. The node's program may be
// newer than this one, so unknown fields are ignored.
func DecodeReport(e fsm.Entry) (fsm.Command, error) {
	k, ok := kindsByName[e.Kind]
	if !ok {
		return nil, fsm.Errorf(fsm.Invalid, "this manager does not know reports of kind %q: update it", e.Kind)
	}

	cmd := k.New()
	if err := table.Decode(e.Body, cmd); err != nil {
		return nil, fsm.Errorf(fsm.Invalid, "report %s can't be read: %v", e.Kind, err)
	}

	return cmd, nil
}

// versionedFields knows the fields and values of commands that have a version.
var versionedFields = func() table.Versions {
	found := make(table.Versions)
	for _, k := range kinds {
		found.Add(reflect.TypeOf(k.New()))
	}
	return found
}()
