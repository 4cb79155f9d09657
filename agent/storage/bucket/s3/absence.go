package s3

import (
	"context"
	"errors"
	"iter"
)

// ErrContradiction is the cause of an error if one answer of the server has an object and another
// one lacks it.
var ErrContradiction = errors.New("the server has the object in one answer and lacks it in another")

func contradiction(key string) error {
	return &Error{
		Kind:      ErrUnavailable,
		Operation: "reading",
		Key:       key,
		Cause:     ErrContradiction,
	}
}

// ConfirmMissing returns nil if a listing agrees that a key has no current version. Servers answer 404 for
// existing objects now and then, so callers use this before they act on a 404.
func (c *Client) ConfirmMissing(ctx context.Context, key string) error {
	for object, err := range c.List(ctx, key) {
		if err == nil && object.Key == key { // a key sorts before all others that begin with it
			return contradiction(key)
		}

		return err
	}

	return nil
}

// ListAllVersions is like [Client.ListVersions], for callers that have no index with which to notice missing
// entries. Some servers truncate a listing of versions without saying so. A plain listing therefore shows
// whether additional keys follow, and their versions are listed one key at a time.
func (c *Client) ListAllVersions(ctx context.Context, prefix string) iter.Seq2[Object, error] {
	return func(yield func(Object, error) bool) {
		var last string
		for object, err := range c.ListVersions(ctx, prefix) {
			if !yield(object, err) || err != nil {
				return
			}

			last = max(last, object.Key)
		}

		for additional, err := range c.list(ctx, prefix, last, false) {
			var versions []Object
			if err == nil && additional.Key > last {
				versions, err = c.versionsOfListed(ctx, additional.Key)
			}
			if err != nil {
				yield(Object{}, err)
				return
			}

			for _, version := range versions {
				if !yield(version, nil) {
					return
				}
			}
		}
	}
}

// versionsOfListed returns the versions of a key that a plain listing has shown. There are none if
// it was deleted meanwhile.
func (c *Client) versionsOfListed(ctx context.Context, key string) (versions []Object, err error) {
	for object, err := range c.ListVersions(ctx, key) {
		if err != nil {
			return nil, err
		}
		if object.Key != key {
			break
		}

		versions = append(versions, object)
	}

	if len(versions) == 0 {
		return nil, c.ConfirmMissing(ctx, key)
	}

	return versions, nil
}
