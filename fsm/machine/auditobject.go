package machine

import (
	"reflect"
	"strings"

	"bcm/fsm"
)

// auditNamer is a command whose audit row names another object than the one with the
// command's id.
type auditNamer interface {
	AuditObject() (noun, ref string)
}

// refusedObject returns the object of a refused command for its audit row. It reads the command's
// fields, because the command may have been refused before anything was looked up.
func refusedObject(tx *fsm.Tx, k fsm.CommandKind, cmd fsm.Command) fsm.ObjectRef {
	if c, ok := cmd.(*CreateApproval); ok {
		if held, err := DecodeCommand(fsm.Entry{Kind: c.Kind, Body: c.Body}); err == nil {
			return refusedObject(tx, kindsByName[c.Kind], held)
		}
	}

	if c, ok := cmd.(auditNamer); ok {
		noun, ref := c.AuditObject()
		return lookUpObject(tx, noun, ref, ref)
	}

	fields := reflect.Indirect(reflect.ValueOf(cmd))
	stringField := func(name string) string {
		if f := fields.FieldByName(name); f.Kind() == reflect.String {
			return f.String()
		}
		return ""
	}

	return lookUpObject(tx, nounOfKind(k.Name), stringField("ID"), stringField("Name"))
}

// nounOfKind returns the table whose rows a kind of command changes: users for
// "user.create".
func nounOfKind(name string) string {
	switch noun, _, _ := strings.Cut(name, "."); noun {
	case "server":
		return fsm.NodeSchema.Name
	case "session":
		return fsm.TokenSchema.Name
	case "repository":
		return fsm.RepositorySchema.Name
	default:
		return noun + "s"
	}
}

// lookUpObject finds an object by its id or its name. An object that does not exist only gets the
// name, because its id would lead nowhere.
func lookUpObject(tx *fsm.Tx, noun, id, name string) fsm.ObjectRef {
	if t := tx.TableNamed(noun); t != nil {
		for _, ref := range []string{id, name} {
			if o, ok := fsm.ObjectIn(t, ref); ok {
				return o
			}
		}

		if name != "" {
			return fsm.ObjectRef{Noun: noun, Name: fsm.Truncate(name, fsm.MaxName)}
		}
		if id != "" {
			return fsm.ObjectRef{Noun: noun, ID: fsm.Truncate(id, fsm.MaxName)}
		}
	}

	return fsm.ObjectRef{}
}
