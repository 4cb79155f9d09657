package clusterapi

import (
	"testing"

	"github.com/gin-gonic/gin"

	"bcm/api/apitest"
	"bcm/api/rest"
)

// The write deadline must be cleared after each write. Otherwise, it would end an idle stream
// over HTTP/2.
func TestStreamClearsWriteDeadline(t *testing.T) {
	w := apitest.NewRecorder()
	g, _ := gin.CreateTestContext(w)
	f := &feed{Call: &rest.Call{Gin: g}}
	f.event("ready", 7, Position{7})

	if !f.flush() {
		t.Fatal("the event could not be sent")
	}
	if len(w.Writes) != 2 || w.Writes[0].IsZero() || !w.Writes[1].IsZero() {
		t.Errorf("deadlines: %v, want one for the write and none after it", w.Writes)
	}
}
