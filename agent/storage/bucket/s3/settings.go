package s3

import (
	"context"
	"encoding/xml"
	"net/http"
	"net/url"

	"bcm/fsm"
)

// readSetting decodes one of the bucket's settings. The document stays zero if the server answers
// with the code for a setting that was never made.
func (c *Client) readSetting(ctx context.Context, name, unsetCode string, document any) error {
	r := request{
		operation: "reading the bucket's setting " + name,
		method:    http.MethodGet,
		query:     url.Values{name: {""}},
		cost:      fsm.BucketUse{Reads: 1},
	}

	err := c.retry(ctx, func() error { return c.sendForDocument(ctx, r, document) })
	if hasCode(err, unsetCode) {
		return nil
	}

	return err
}

// LockSettings is a bucket's configuration of object lock.
type LockSettings struct {
	Enabled     bool
	DefaultDays int // for how long the bucket locks every new object by itself; 0 if it doesn't
}

// LockSettings reads the bucket's configuration of object lock.
func (c *Client) LockSettings(ctx context.Context) (LockSettings, error) {
	var document struct {
		XMLName xml.Name `xml:"ObjectLockConfiguration"`
		Enabled string   `xml:"ObjectLockEnabled"`
		Days    int      `xml:"Rule>DefaultRetention>Days"`
		Years   int      `xml:"Rule>DefaultRetention>Years"`
	}

	err := c.readSetting(ctx, "object-lock", "ObjectLockConfigurationNotFoundError", &document)

	return LockSettings{Enabled: document.Enabled == "Enabled", DefaultDays: document.Days + 365*document.Years}, err
}
