package hiding

import (
	"errors"
	"reflect"
	"testing"

	"bcm/fsm"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
)

func TestEachTableAndCommandIsDeclared(t *testing.T) {
	f := For(fsmtest.Populated(t).View(), &fsm.User{Name: "eve", Enabled: true})

	for field := range reflect.TypeFor[fsm.Tables]().Fields() {
		get, _ := field.Type.MethodByName("Get")
		if _, declared := f.judge(reflect.New(get.Type.Out(0).Elem()).Interface()); !declared {
			t.Errorf("the table %s needs a case in Filter.judge", field.Name)
		}
	}

	for _, kind := range machine.AllKinds() {
		if closed := errors.Is(f.checkEffect(kind.New()), errUndeclared); closed != (kind.Right == "") {
			t.Errorf("the command %s: got undeclared=%v, want exactly those of users in policy.go", kind.Name, closed)
		}
	}

	if visible, _ := f.judge(new(int)); visible {
		t.Error("a row of an unknown table is visible")
	}
}
