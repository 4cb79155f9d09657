package clusterapi

import (
	"testing"

	"bcm/api/apitest"
	"bcm/api/rest"
)

// The write deadline must be cleared after each write. Otherwise, it would end an idle stream
// over HTTP/2.
func TestStreamClearsWriteDeadline(t *testing.T) {
	w := apitest.NewRecorder()
	f := &eventStream{Call: &rest.Call{Writer: w}}
	f.addEvent("ready", 7, Position{7})

	if !f.flush() {
		t.Fatal("the event could not be sent")
	}
	if len(w.Writes) != 2 || w.Writes[0].IsZero() || !w.Writes[1].IsZero() {
		t.Errorf("deadlines: %v, want one for the write and none after it", w.Writes)
	}
}
