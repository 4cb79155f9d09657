package machine

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"time"

	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/audit"
	"bcm/fsm/catalog"
	"bcm/fsm/check"
	"bcm/fsm/command/sesamcmd"
	"bcm/fsm/grid"
	"bcm/fsm/table"
)

// recordGranted writes the audit row of a change that the entry made in the name of another
// user.
func recordGranted(tx *fsm.Tx) {
	tx.Granted.Meta = fsm.Meta{
		ID:        fmt.Sprintf("%016x-%05x-granted", tx.Index, tx.Seq),
		CreatedAt: tx.At,
		UpdatedAt: tx.At,
		Index:     tx.Index,
	}

	tx.AppendEvent(tx.Granted)
}

// auditNamer is a command whose audit row names another object than the one with the
// command's id.
type auditNamer interface {
	AuditObject() (noun, ref string)
}

// refusedObject returns what a refused command was about, as far as the command itself says
// so. It may have been refused before anything was looked up.
func refusedObject(tx *fsm.Tx, k fsm.CommandKind, cmd fsm.Command) audit.Object {
	if c, ok := cmd.(*CreateApproval); ok {
		if held, err := DecodeCommand((fsm.Entry{Kind: c.Kind, Body: c.Body})); err == nil {
			return refusedObject(tx, kindNamed[c.Kind], held)
		}
	}

	if c, ok := cmd.(auditNamer); ok {
		noun, ref := c.AuditObject()
		return lookUp(tx, noun, ref, ref)
	}

	fields := reflect.Indirect(reflect.ValueOf(cmd))
	text := func(name string) string {
		if f := fields.FieldByName(name); f.Kind() == reflect.String {
			return f.String()
		}
		return ""
	}

	return lookUp(tx, nounOfKind(k.Name), text("ID"), text("Name"))
}

// nounOfKind returns the table whose rows a kind of command changes: users for
// "user.create".
func nounOfKind(name string) string {
	switch noun, _, _ := strings.Cut(name, "."); noun {
	case "server":
		return grid.NodeSchema.Name
	case "session":
		return access.TokenSchema.Name
	case "repository":
		return catalog.RepositorySchema.Name
	default:
		return noun + "s"
	}
}

// lookUp finds an object by its id or its name. An object that does not exist only gets the
// name, because its id would lead nowhere.
func lookUp(tx *fsm.Tx, noun, id, name string) audit.Object {
	if t := tx.TableNamed(noun); t != nil {
		for _, ref := range []string{id, name} {
			if o, ok := audit.ObjectIn(t, ref); ok {
				return o
			}
		}

		if name != "" {
			return audit.Object{Noun: noun, Name: check.Truncate(name, check.MaxName)}
		}
		if id != "" {
			return audit.Object{Noun: noun, ID: check.Truncate(id, check.MaxName)}
		}
	}

	return audit.Object{}
}

const (
	keepAnswersFor = 24 * time.Hour // by the time of the log
	maxAnswers     = 100_000        // answers; the oldest are dropped first
)

// applyEntry applies one entry. It returns the stored answer when the request is a repetition.
// Otherwise, it checks the author's rights, applies the command completely or not at all,
// and writes the audit row.
func applyEntry(tx *fsm.Tx, e fsm.Entry, cmd fsm.Command) (fsm.Result, *fsm.Error) {
	key := e.By + "/" + e.ID
	if e.ID != "" {
		if a, ok := tx.Requests.Get(key); ok {
			return a.Replay(e)
		}
	}

	k := kindNamed[e.Kind]
	id, refused := tryCommand(tx, k, cmd)
	if refused != nil {
		tx.Rollback()
		tx.Object = refusedObject(tx, k, cmd)
	}

	result := fsm.Result{Index: tx.Index, ID: id}
	class, _ := fsm.SplitAuthor(e.By)
	if refused == nil && !k.Unaudited || refused != nil && class == "user" {
		tx.RecordEntry(e, refused)
		if refused == nil && tx.Granted != nil {
			recordGranted(tx)
		}
	}

	if e.ID != "" && (refused == nil || refused.Code != fsm.Denied) {
		storeAnswer(tx, key, e.Sum, result, refused)
	}

	return result, refused
}

// tryCommand checks the author's rights and applies the command. A panic in a command counts as a
// refusal: all members have the same bug, and stopping them all would help nobody.
func tryCommand(tx *fsm.Tx, k fsm.CommandKind, cmd fsm.Command) (id string, refused *fsm.Error) {
	defer func() {
		if fault := recover(); fault != nil {
			id = ""
			refused = fsm.Errorf(fsm.Internal, "bug in %s: %v", k.Name, fault)
		}
	}()

	err := authorize(tx, k)
	before := syncedSums(tx)
	if err == nil {
		id, err = perform(tx, cmd)
	}

	if err == nil {
		updateRevision(tx, before)
		return id, nil
	}

	if e, ok := errors.AsType[*fsm.Error](err); ok {
		return "", e
	}

	return "", fsm.Errorf(fsm.Internal, "%v", err)
}

func storeAnswer(tx *fsm.Tx, key string, sum []byte, result fsm.Result, refused *fsm.Error) {
	tx.Requests.Set(&fsm.StoredAnswer{
		Meta: fsm.Meta{
			ID:        key,
			CreatedAt: tx.At,
			UpdatedAt: tx.At,
			Index:     tx.Index,
		},
		Sum:    sum,
		Result: result,
		Err:    refused,
	})

	dropOldAnswers(tx, maxAnswers)
}

// dropOldAnswers drops the answers that are too old and, beyond the number most, the oldest
// ones.
func dropOldAnswers(tx *fsm.Tx, most int) {
	var forget []string
	for oldest := range tx.Requests.Since(0) {
		if tx.At.Sub(oldest.CreatedAt) < keepAnswersFor && tx.Requests.Len()-len(forget) <= most || len(forget) == 16 {
			break
		}
		forget = append(forget, oldest.ID)
	}

	for _, id := range forget {
		tx.Requests.Delete(id)
	}
}

// syncedSums returns the checksums of everything that servers get.
func syncedSums(tx *fsm.Tx) [4]table.Sum {
	return [4]table.Sum{tx.Users.Sum(), tx.Groups.Sum(), tx.ACLs.Sum(), tx.Credentials.Sum()}
}

// updateRevision begins a new revision when something that servers get has changed.
func updateRevision(tx *fsm.Tx, before [4]table.Sum) {
	if tx.Servers.Len() > 0 && syncedSums(tx) != before {
		sesamcmd.NewRevision(tx)
	}
}
