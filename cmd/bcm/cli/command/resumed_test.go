package command

import (
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"
)

// A connection that breaks after the last byte doesn't matter: there is nothing left to request.
func TestDownloadEndsWithLastByte(t *testing.T) {
	body := io.MultiReader(strings.NewReader("file"), iotest.ErrReader(errors.New("broken")))
	got, err := io.ReadAll(&resumableBody{
		ctx:    t.Context(),
		body:   io.NopCloser(body),
		etag:   "same",
		length: 4,
	})
	if err != nil || string(got) != "file" {
		t.Errorf("%q, %v", got, err)
	}
}
