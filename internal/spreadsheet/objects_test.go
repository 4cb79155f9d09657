package spreadsheet

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestObjectsBecomeRows(t *testing.T) {
	var got strings.Builder
	err := WriteObjects[struct{}](&got, []json.RawMessage{
		[]byte(`{"id":"a","name":"=web","stats":{"bytes":12345678901234567},"nodes":["x","y"]}`),
		[]byte(`{"id":"b","name":"db","pinned":true,"nodes":null}`),
	})

	want := "\uFEFFname,id,nodes,pinned,stats.bytes\n'=web,a,\"x, y\",,12345678901234567\ndb,b,,true,\n"
	if err != nil || got.String() != want {
		t.Errorf("got %q and %v, want %q", got.String(), err, want)
	}
}
