package s3

import (
	"cmp"
	"context"
	"encoding/xml"
	"fmt"
	"slices"
	"strings"
)

// LifecycleRule is a rule by which the provider deletes or moves objects.
type LifecycleRule struct {
	ID     string
	Prefix string // relative to the bucket, not to the client's prefix
	Tagged bool   // applies only to objects with certain tags

	DeletesCurrent    bool
	DeletesNoncurrent bool
	Transitions       []string // the storage classes to which it moves current or noncurrent versions
	Unknown           string   // the name of an element whose meaning the client doesn't know
}

type anyElement struct{ XMLName xml.Name }

type ruleElement struct {
	ID           string
	Status       string
	Prefix       string
	FilterPrefix string   `xml:"Filter>Prefix"`
	AndPrefix    string   `xml:"Filter>And>Prefix"`
	Tags         []string `xml:"Filter>Tag>Key"`
	AndTags      []string `xml:"Filter>And>Tag>Key"`

	Expiration struct {
		Days   int
		Date   string
		Marker string       `xml:"ExpiredObjectDeleteMarker"`
		Others []anyElement `xml:",any"`
	}
	Noncurrent *struct{} `xml:"NoncurrentVersionExpiration"`
	Abort      *struct{} `xml:"AbortIncompleteMultipartUpload"`

	Classes           []string `xml:"Transition>StorageClass"`
	NoncurrentClasses []string `xml:"NoncurrentVersionTransition>StorageClass"`

	// Google's rules have these two elements instead of all others.
	Action struct {
		Delete  *struct{}
		Abort   *struct{}    `xml:"AbortIncompleteMultipartUpload"`
		Classes []string     `xml:"SetStorageClass"`
		Others  []anyElement `xml:",any"`
	}
	Condition struct {
		IsLive                  string
		NumberOfNewerVersions   int
		DaysSinceNoncurrentTime string
		NoncurrentTimeBefore    string
		Prefixes                []string `xml:"MatchesPrefix>Prefix"`
	}

	Others []anyElement `xml:",any"`
}

// LifecycleRules reads the bucket's lifecycle rules, except the disabled ones. A rule with several
// prefixes is returned once for each.
func (c *Client) LifecycleRules(ctx context.Context) (rules []LifecycleRule, err error) {
	var document struct {
		XMLName xml.Name
		Rules   []ruleElement `xml:"Rule"`
		Others  []anyElement  `xml:",any"`
	}

	if err := c.readSetting(ctx, "lifecycle", "NoSuchLifecycleConfiguration", &document); err != nil {
		return nil, err
	}

	root := document.XMLName.Local
	if root != "" && !strings.Contains(root, "Lifecycle") || len(document.Rules) == 0 && len(document.Others) > 0 {
		return nil, &Error{Kind: ErrUnsupported, Operation: "reading the lifecycle rules", Cause: ErrNotS3}
	}

	for i, element := range document.Rules {
		if element.Status == "Disabled" {
			continue
		}

		rule := element.rule()
		rule.ID = cmp.Or(rule.ID, fmt.Sprint("number ", i+1))
		if len(element.Condition.Prefixes) == 0 {
			rules = append(rules, rule)
		}

		for _, rule.Prefix = range element.Condition.Prefixes {
			rules = append(rules, rule)
		}
	}

	return rules, nil
}

func (e ruleElement) rule() LifecycleRule {
	condition, deletes := e.Condition, e.Action.Delete != nil
	onlyNoncurrent := strings.EqualFold(condition.IsLive, "false") || condition.NumberOfNewerVersions > 0 ||
		condition.DaysSinceNoncurrentTime != "" || condition.NoncurrentTimeBefore != ""

	rule := LifecycleRule{
		ID:                e.ID,
		Prefix:            cmp.Or(e.Prefix, e.FilterPrefix, e.AndPrefix),
		Tagged:            cmp.Or(append(e.Tags, e.AndTags...)...) != "",
		DeletesCurrent:    e.Expiration.Days > 0 || e.Expiration.Date != "" || deletes && !onlyNoncurrent,
		DeletesNoncurrent: e.Noncurrent != nil || deletes && onlyNoncurrent,
		Transitions:       slices.Concat(e.Classes, e.NoncurrentClasses, e.Action.Classes),
	}
	if others := slices.Concat(e.Others, e.Expiration.Others, e.Action.Others); len(others) > 0 {
		rule.Unknown = printable(others[0].XMLName.Local)
	}

	return rule
}
