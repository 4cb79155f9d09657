package s3

import (
	"context"
	"encoding/xml"
	"errors"
	"net/http"
	"net/url"
	"slices"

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

	err := c.retry(ctx, func() error {
		err := c.sendForDocument(ctx, r, document)

		failure, ok := errors.AsType[*Error](err)
		if ok && failure.Status == http.StatusNotFound && failure.Code == "" { // as from Garage
			return r.fail(ErrUnsupported, errors.New(failure.Detail()))
		}

		return err
	})
	if hasCode(err, unsetCode) {
		return nil
	}

	return err
}

// HasArchiveTiers reports whether the class INTELLIGENT_TIERING moves objects of the bucket to an archive.
func (c *Client) HasArchiveTiers(ctx context.Context) (bool, error) {
	var document struct {
		Statuses []string `xml:"IntelligentTieringConfiguration>Status"`
	}

	err := c.readSetting(ctx, "intelligent-tiering", "NoSuchConfiguration", &document)

	return slices.Contains(document.Statuses, "Enabled"), err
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
