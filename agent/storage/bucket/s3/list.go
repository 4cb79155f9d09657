package s3

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"net/http"
	"net/url"
	"strconv"

	"bcm/fsm"
)

const (
	maxPageSize = 1000

	// emptyEndAnswers is how often the server must send an empty last page before the client believes it.
	// Faulty servers send such pages too early, and the rest of the objects would seem lost.
	emptyEndAnswers = 3
)

// List returns the current version of each object whose key begins with prefix. It either returns
// all of them or ends with an error.
func (c *Client) List(ctx context.Context, prefix string) iter.Seq2[Object, error] {
	return c.list(ctx, prefix, "", false)
}

// ListVersions is like [Client.List], and returns all versions and delete markers. The entries of a
// key follow each other, and its versions come newest first. If the server doesn't know versions,
// the result is that of List.
func (c *Client) ListVersions(ctx context.Context, prefix string) iter.Seq2[Object, error] {
	return c.list(ctx, prefix, "", true)
}

func (c *Client) list(ctx context.Context, prefix, after string, versions bool) iter.Seq2[Object, error] {
	return func(yield func(Object, error) bool) {
		l := &listing{
			client:   c,
			prefix:   prefix,
			after:    after,
			versions: versions,
			visited:  map[marker]bool{{}: true},
		}

		for !l.done {
			objects, err := l.nextPage(ctx)
			if l.lacksVersions(err) {
				l.versions = false
				continue
			}

			if err != nil {
				yield(Object{}, err)
				return
			}

			for _, object := range objects {
				if !yield(object, nil) {
					return
				}
			}
		}
	}
}

// marker is a position in a listing: a key and a version, or only a continuation token.
type marker struct{ key, versionID string }

// listing is the state of one pass through the pages.
type listing struct {
	client   *Client
	prefix   string
	after    string // a plain listing may leave out the keys up to this one
	versions bool

	position marker
	visited  map[marker]bool // the positions of all pages so far
	previous map[marker]bool // the entries of the last page that had any
	done     bool
}

// lacksVersions reports whether the error of the first page says that the server doesn't support versions.
func (l *listing) lacksVersions(err error) bool {
	isFirstPage := l.position == marker{}

	return errors.Is(err, ErrUnsupported) && l.versions && isFirstPage && !l.client.Capabilities().Versions
}

func (l *listing) request() request {
	query := url.Values{
		"prefix":        {l.client.config.Prefix + l.prefix},
		"max-keys":      {strconv.Itoa(l.client.pageSize)},
		"encoding-type": {"url"}, // XML can't contain every key
	}

	positionName := "continuation-token"
	if l.versions {
		positionName = "key-marker"
		query.Set("versions", "")
	} else {
		query.Set("list-type", "2")
	}

	if l.position.key != "" {
		query.Set(positionName, l.position.key)
	} else if l.after != "" {
		query.Set("start-after", l.client.config.Prefix+l.after)
	}
	if l.position.versionID != "" {
		query.Set("version-id-marker", l.position.versionID)
	}

	return request{
		operation: "listing the objects",
		method:    http.MethodGet,
		query:     query,
		cost:      fsm.BucketUse{Lists: 1},
	}
}

// nextPage returns the new entries of the next page. There may be none.
func (l *listing) nextPage(ctx context.Context) ([]Object, error) {
	var current page

	for range emptyEndAnswers {
		err := l.client.retry(ctx, func() (err error) {
			current, err = l.fetch(ctx)
			return err
		})
		if err != nil {
			return nil, err
		}

		if current.truncated || len(current.objects) > 0 {
			break
		}
	}

	l.position, l.done = current.next, !current.truncated
	l.visited[current.next] = true

	return l.dropRepeated(current.objects), nil
}

// fetch makes one attempt to get the page at the current position.
func (l *listing) fetch(ctx context.Context) (page, error) {
	var document pageDocument

	r := l.request()
	if err := l.client.sendForDocument(ctx, r, &document); err != nil {
		return page{}, err
	}

	current, err := document.parse(l.client.config.Prefix, l.prefix, l.versions)

	switch {
	case l.versions && document.XMLName.Local == objectsRoot:
		return page{}, r.fail(ErrUnsupported, errors.New("the server listed objects instead of versions"))
	case err != nil:
		return page{}, r.fail(ErrUnavailable, err)
	case !document.answers(cmp.Or(l.position.key, r.query.Get("start-after"))): // versitygw echoes start-after
		return page{}, r.fail(ErrUnavailable, errors.New("the server sent another page than the requested one"))
	case current.truncated && l.visited[current.next]:
		return page{}, r.fail(ErrUnavailable, errors.New("the server sent a page that doesn't lead to the next one"))
	}

	return current, nil
}

// dropRepeated removes the entries that the page before had, too. Some servers begin a page with
// the entry that its marker names.
func (l *listing) dropRepeated(objects []Object) []Object {
	if len(objects) == 0 {
		return nil
	}

	entries := make(map[marker]bool, len(objects))
	fresh := objects[:0]

	for _, object := range objects {
		entry := marker{object.Key, object.VersionID}
		if !l.previous[entry] && !entries[entry] {
			fresh = append(fresh, object)
		}

		entries[entry] = true
	}

	l.previous = entries

	return fresh
}
