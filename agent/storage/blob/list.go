package blob

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

// List calls fn for each blob whose name begins with prefix, sorted by name, after the complete
// listing has been received. It stops at the first error of fn.
func (c *Client) List(ctx context.Context, prefix string, fn func(Info) error) error {
	all, err := c.listing(ctx, url.Values{"prefix": {prefix}})
	if err != nil {
		return err
	}

	for _, info := range all {
		if err := fn(info); err != nil {
			return err
		}
	}

	return nil
}

// ListAll returns all blobs of the namespace, including lost ones.
func (c *Client) ListAll(ctx context.Context) ([]Info, error) {
	return c.listing(ctx, url.Values{"lost": {""}})
}

// ListWithLost returns the blobs whose names begin with prefix, including lost ones.
func (c *Client) ListWithLost(ctx context.Context, prefix string) ([]Info, error) {
	all, err := c.listing(ctx, url.Values{"prefix": {prefix}, "lost": {""}})
	return slices.DeleteFunc(all, func(b Info) bool { return !strings.HasPrefix(b.Name, prefix) }), err
}

// ListUnlessEqual is like [Client.ListAll], with a [Sorted] result. If the storage has the stored blobs of a
// known listing, they aren't sent.
func (c *Client) ListUnlessEqual(ctx context.Context, known []Info) ([]Info, error) {
	query := url.Values{"lost": {""}, "unless": {strconv.FormatUint(Digest(known), 16)}}
	all, header, err := c.requestListing(ctx, query)
	isLost := func(b Info) bool { return b.Lost }
	switch {
	case err != nil || header.Get(HeaderEqual) == "":
	case len(all) == 0 && !slices.ContainsFunc(known, isLost):
		return known, nil
	default:
		all = append(slices.DeleteFunc(slices.Clone(known), isLost), all...)
	}

	return Sorted(all), err
}

// Lost returns the names of the lost blobs.
func (c *Client) Lost(ctx context.Context) (map[string]bool, error) {
	all, err := c.listStorage(ctx, url.Values{"prefix": {"-"}, "lost": {""}}) // no name begins so
	names := make(map[string]bool, len(all))
	for _, b := range all {
		names[b.Name] = true
	}

	return names, err
}

// ExpiredPacks returns the data packs that the storage wants to destroy. A client for [AnyTime] can read them.
func (c *Client) ExpiredPacks(ctx context.Context) ([]Info, error) {
	all, _, err := c.requestListing(ctx, url.Values{"expired": {""}})
	return all, err
}

// Settle waits until the storage knows the caller's lease, and has no upload to the namespace in progress.
func (c *Client) Settle(ctx context.Context) error {
	_, err := c.listStorage(ctx, url.Values{"prefix": {"-"}, "settled": {""}})
	return err
}

// errShortListing says that another copy may have more blobs.
var errShortListing = fmt.Errorf("%w: the listing may be incomplete", ErrMissing)

// listing lists one copy. It adds further ones while blobs are lost, or all copies so far are behind.
func (c *Client) listing(ctx context.Context, query url.Values) (all []Info, err error) {
	if !HasCopies(ctx) {
		return c.listStorage(ctx, query)
	}

	prefix, current := query.Get("prefix"), false
	isLost := func(b Info) bool { return b.Lost }

	err = c.fromAnyCopy(ctx, func(ctx context.Context, from *Client) error {
		listed, err := from.listStorage(ctx, url.Values{"prefix": {prefix}, "lost": {""}})
		if err != nil {
			return err
		}

		listed = slices.DeleteFunc(listed, func(b Info) bool { return !strings.HasPrefix(b.Name, prefix) })
		all = Sorted(append(listed, all...))
		current = current || !from.behind
		if !current || slices.ContainsFunc(all, isLost) {
			return errShortListing
		}

		return nil
	}, func(ctx context.Context, from *Client) error {
		_, err := from.listStorage(ctx, url.Values{"prefix": {prefix}})
		return err
	})
	if err != nil && !errors.Is(err, errShortListing) {
		return nil, err
	}
	if !query.Has("lost") {
		all = slices.DeleteFunc(all, isLost)
	}

	return all, context.Cause(ctx)
}

// SortByName gives blobs the order of a listing.
func SortByName(all []Info) { slices.SortFunc(all, compareNames) }

func compareNames(x, y Info) int { return strings.Compare(x.Name, y.Name) }

// Sorted sorts blobs by name and removes duplicates. A blob is lost only if each of its entries says so.
func Sorted(all []Info) []Info {
	slices.SortFunc(all, func(x, y Info) int {
		switch {
		case x.Name != y.Name || x.Lost == y.Lost:
			return strings.Compare(x.Name, y.Name)
		case x.Lost:
			return 1
		}

		return -1
	})

	return slices.CompactFunc(all, func(x, y Info) bool { return x.Name == y.Name })
}

func (c *Client) requestListing(ctx context.Context, query url.Values) (all []Info, header http.Header, err error) {
	if !c.opt.AsOf.IsZero() {
		query.Set("as_of", c.opt.AsOf.UTC().Format(time.RFC3339Nano))
	}

	err = c.retry(ctx, "list blobs", func(ctx context.Context, base string) error {
		req, err := c.request(ctx, http.MethodGet, base, "", nil)
		if err != nil {
			return err
		}

		req.URL.RawQuery = query.Encode()
		return c.exchange(req, http.StatusOK, func(resp *http.Response) error {
			header = resp.Header
			all, err = readListing(resp.Body)
			return err
		})
	})

	return all, header, err
}

// readListing reads a listing up to its end mark. It returns an error if that is missing, so
// that an incomplete listing never makes a blob look deleted.
func readListing(r io.Reader) ([]Info, error) {
	var all []Info
	dec := json.NewDecoder(bufio.NewReaderSize(r, 64<<10))
	for {
		var l ListingLine
		if err := dec.Decode(&l); err != nil {
			return nil, fmt.Errorf("listing ended after %d blobs: %w", len(all), err)
		}

		if l.End {
			if l.Count != len(all) {
				return nil, fmt.Errorf("listing should have %d blobs but has %d", l.Count, len(all))
			}
			return all, nil
		}

		if err := CheckName(l.Name); err != nil {
			return nil, fmt.Errorf("%w: listing: %w", ErrInvalid, err)
		}

		all = append(all, Info{
			Name:    l.Name,
			Size:    l.Size,
			Created: time.Unix(0, l.Created),
			Lost:    l.Lost,
		})
	}
}
