package s3

import (
	"cmp"
	"encoding/xml"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"
)

// objectsRoot is the root element of a page of objects. The root of a page of versions differs between
// servers.
const objectsRoot = "ListBucketResult"

// page is one answer of a listing.
type page struct {
	objects   []Object
	truncated bool
	next      marker
}

// pageDocument is the XML of a page of objects or of versions.
type pageDocument struct {
	XMLName      xml.Name
	IsTruncated  *bool
	EncodingType string

	ContinuationToken     string
	NextContinuationToken string
	KeyMarker             string
	NextKeyMarker         string
	NextVersionIDMarker   string `xml:"NextVersionIdMarker"`

	// One list for all other elements keeps versions and delete markers in their order.
	Elements []pageElement `xml:",any"`
}

type pageElement struct {
	XMLName      xml.Name
	Key          string
	VersionID    string `xml:"VersionId"`
	IsLatest     bool
	LastModified time.Time
	ETag         string
	Size         int64
	StorageClass string
}

// parse returns the page with keys that are relative to root, the client's prefix.
func (d pageDocument) parse(root, prefix string, versions bool) (page, error) {
	isObjects := d.XMLName.Local == objectsRoot
	if d.IsTruncated == nil || isObjects == versions {
		return page{}, fmt.Errorf("%w: got <%s> instead of a listing", ErrNotS3, printable(d.XMLName.Local))
	}

	result := page{truncated: *d.IsTruncated, next: marker{key: d.NextContinuationToken}}
	if versions {
		result.next = marker{d.decode(d.NextKeyMarker), d.NextVersionIDMarker}
		if !strings.HasPrefix(result.next.key, root) { // Ceph doesn't encode it, so a plus has become a space
			result.next.key = d.NextKeyMarker
		}
	}

	for _, element := range d.Elements {
		kind := element.XMLName.Local
		if kind != "Contents" && kind != "Version" && kind != "DeleteMarker" {
			continue
		}

		key := d.decode(element.Key)
		if !strings.HasPrefix(key, root+prefix) {
			return page{}, fmt.Errorf("the server listed %q, which is outside of the requested prefix", key)
		}

		// Consoles create an object with the name of a folder. Its empty key would mean the bucket.
		if key == root {
			continue
		}

		result.objects = append(result.objects, Object{
			Key:          key[len(root):],
			VersionID:    element.VersionID,
			Size:         element.Size,
			ETag:         strings.Trim(element.ETag, `"`),
			Modified:     element.LastModified,
			Latest:       element.IsLatest || !versions,
			DeleteMarker: kind == "DeleteMarker",
			StorageClass: element.StorageClass,
		})
	}

	// Some servers send all delete markers of a page before or after its versions.
	slices.SortStableFunc(result.objects, func(a, b Object) int { return strings.Compare(a.Key, b.Key) })

	return result, nil
}

// answers reports whether this is the requested page: the one that begins after a key or token. It also
// returns true if the server doesn't say where the page begins.
func (d pageDocument) answers(after string) bool {
	echo := cmp.Or(d.KeyMarker, d.ContinuationToken)

	return echo == "" || echo == after || d.decode(echo) == after
}

func (d pageDocument) decode(key string) string {
	decoded, err := url.QueryUnescape(key)
	if d.EncodingType != "url" || err != nil {
		return key
	}

	return decoded
}
