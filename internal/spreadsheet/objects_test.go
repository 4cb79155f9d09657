package spreadsheet

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestObjectsBecomeRows(t *testing.T) {
	var got strings.Builder
	err := WriteObjects[struct{}](&got, nil, []json.RawMessage{
		[]byte(`{"id":"a","name":"=web","stats":{"bytes":12345678901234567},"nodes":["x","y"]}`),
		[]byte(`{"id":"b","name":"db","pinned":true,"nodes":null}`),
	})

	want := "name,id,nodes,pinned,stats.bytes\n'=web,a,\"x, y\",,12345678901234567\ndb,b,,true,\n"
	if err != nil || got.String() != want {
		t.Errorf("got %q and %v, want %q", got.String(), err, want)
	}
}

func TestNewColumnsComeLast(t *testing.T) {
	var got strings.Builder
	err := WriteObjects[struct{}](&got, Columns{"id", "labels.*", "site.name", "stats.files", "below"},
		[]json.RawMessage{[]byte(`{"age":1,"below":1,"id":1,"labels":{"a.b":1},"name":1,"site":null,
			"stats":{"bytes":1,"files":1}}`)})

	want := "id,labels.a.b,site,stats.files,below,name,age,stats.bytes\n"
	if err != nil || !strings.HasPrefix(got.String(), want) {
		t.Errorf("got %q and %v, want the titles %q", got.String(), err, want)
	}
}
