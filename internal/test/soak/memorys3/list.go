package memorys3

import (
	"encoding/xml"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"
)

// listing is the only page of a list.
type listing struct {
	IsTruncated bool
	Entries     []entry
}

type entry struct {
	XMLName      xml.Name
	Key          string
	VersionID    string `xml:"VersionId,omitempty"`
	IsLatest     bool
	LastModified time.Time
	ETag         string
	Size         int
}

func (s *Server) list(query url.Values) version {
	var page listing
	for _, key := range slices.Sorted(maps.Keys(s.objects)) {
		if strings.HasPrefix(key, query.Get("prefix")) && key > query.Get("start-after") {
			page.Entries = append(page.Entries, s.entries(key, query.Has("versions"))...)
		}
	}

	if s.strikes(ShortLists) {
		page.Entries = page.Entries[:len(page.Entries)/2]
	}
	if query.Has("versions") {
		return document("ListVersionsResult", page)
	}

	return document("ListBucketResult", page)
}

func (s *Server) entries(key string, allVersions bool) (all []entry) {
	for i, v := range slices.Backward(s.objects[key]) {
		e := entry{
			XMLName:      xml.Name{Local: "Version"},
			Key:          key,
			VersionID:    v.id(),
			IsLatest:     i == len(s.objects[key])-1,
			LastModified: v.modified,
			ETag:         v.header.Get("Etag"),
			Size:         len(v.data),
		}

		switch {
		case !allVersions && v.isMarker:
			return nil
		case !allVersions:
			e.XMLName.Local, e.VersionID = "Contents", ""
			return []entry{e}
		case v.isMarker:
			e.XMLName.Local = "DeleteMarker"
		}

		all = append(all, e)
	}

	return all
}
