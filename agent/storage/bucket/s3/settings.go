package s3

import (
	"cmp"
	"context"
	"encoding/xml"
	"net/http"
	"net/url"

	"bcm/fsm/bucket"
)

// readSetting decodes one of the bucket's settings. The document stays zero if the server answers
// with the code for a setting that was never made.
func (c *Client) readSetting(ctx context.Context, name, unsetCode string, document any) error {
	r := request{
		operation: "reading the bucket's setting " + name,
		method:    http.MethodGet,
		query:     url.Values{name: {""}},
		cost:      bucket.Use{Reads: 1},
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

// LifecycleRule is a rule by which the provider deletes or moves objects.
type LifecycleRule struct {
	ID     string
	Prefix string // relative to the bucket, not to the client's prefix
	Tagged bool   // applies only to objects with certain tags

	DeletesCurrent    bool
	DeletesNoncurrent bool
	Transitions       []string // the storage classes to which it moves current or noncurrent versions
}

type ruleElement struct {
	ID           string
	Status       string
	Prefix       string
	FilterPrefix string   `xml:"Filter>Prefix"`
	AndPrefix    string   `xml:"Filter>And>Prefix"`
	Tags         []string `xml:"Filter>Tag>Key"`
	AndTags      []string `xml:"Filter>And>Tag>Key"`

	Days       int       `xml:"Expiration>Days"`
	Date       string    `xml:"Expiration>Date"`
	Noncurrent *struct{} `xml:"NoncurrentVersionExpiration"`

	Classes           []string `xml:"Transition>StorageClass"`
	NoncurrentClasses []string `xml:"NoncurrentVersionTransition>StorageClass"`
}

// LifecycleRules reads the bucket's enabled lifecycle rules.
func (c *Client) LifecycleRules(ctx context.Context) ([]LifecycleRule, error) {
	var document struct {
		Rules []ruleElement `xml:"Rule"`
	}

	if err := c.readSetting(ctx, "lifecycle", "NoSuchLifecycleConfiguration", &document); err != nil {
		return nil, err
	}

	var rules []LifecycleRule

	for _, rule := range document.Rules {
		if rule.Status != "Enabled" {
			continue
		}

		rules = append(rules, LifecycleRule{
			ID:                rule.ID,
			Prefix:            cmp.Or(rule.Prefix, rule.FilterPrefix, rule.AndPrefix),
			Tagged:            cmp.Or(append(rule.Tags, rule.AndTags...)...) != "",
			DeletesCurrent:    rule.Days > 0 || rule.Date != "",
			DeletesNoncurrent: rule.Noncurrent != nil,
			Transitions:       append(rule.Classes, rule.NoncurrentClasses...),
		})
	}

	return rules, nil
}
