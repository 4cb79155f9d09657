package s3

import (
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"strconv"
	"strings"

	"github.com/minio/minio-go/v7/pkg/s3utils"
)

const exampleEndpoint = "https://s3.eu-central-1.amazonaws.com"

// ParseEndpoint returns the scheme and host of an endpoint. One without a scheme uses HTTPS. The errors don't
// repeat the endpoint, because it may contain access keys.
func ParseEndpoint(endpoint, bucketName string, allowHTTP bool) (*url.URL, error) {
	if !strings.Contains(endpoint, "://") {
		endpoint = "https://" + endpoint
	}
	if strings.Contains(endpoint, "@") {
		return nil, errors.New("must not contain keys; write them as access_key and in secret_key_file")
	}

	parsed, err := url.Parse(endpoint)
	if err != nil || !isHost(parsed) {
		return nil, errors.New("write the address of the provider's S3 service, such as " + exampleEndpoint)
	}

	base := &url.URL{Scheme: parsed.Scheme, Host: canonicalHost(parsed)}
	path := strings.Trim(parsed.Path, "/")
	service, hasBucket := strings.CutPrefix(base.Host, bucketName+".")

	switch {
	case base.Scheme != "https" && base.Scheme != "http":
		return nil, fmt.Errorf("must begin with https://, not %s://; write the address of the provider's S3 service, "+
			"such as %s, and the bucket as name", base.Scheme, exampleEndpoint)
	case path != "" || parsed.RawQuery != "" || parsed.Fragment != "":
		return nil, fmt.Errorf("must not have a path; write %s, the bucket as name, and a folder in it as prefix", base)
	case hasBucket && serviceHost.MatchString(service):
		return nil, fmt.Errorf("must not contain the bucket's name; write %s://%s", base.Scheme, service)
	case base.Scheme == "http" && !allowHTTP:
		return nil, errors.New("plain HTTP lets others read and change the requests; " +
			"use https://, or set allow_http: true if you trust the network")
	}

	return base, nil
}

// serviceHost matches the hosts of providers that also serve buckets as subdomains. Elsewhere, a
// server may well have the same name as its bucket, as in backup.example.org.
var serviceHost = regexp.MustCompile(`^s3[.-].*\.|^storage\.googleapis\.|` +
	`\.(your-objectstorage|digitaloceanspaces|linodeobjects|cloudflarestorage)\.com$`)

func isHost(address *url.URL) bool {
	if address.Port() != "" {
		port, err := strconv.ParseUint(address.Port(), 10, 16)
		if err != nil || port == 0 {
			return false
		}
	}

	return s3utils.IsValidIP(address.Hostname()) || s3utils.IsValidDomain(address.Hostname())
}

// canonicalHost drops the default port, as some servers do before they check a signature.
func canonicalHost(address *url.URL) string {
	defaultPort := ":443"
	if address.Scheme == "http" {
		defaultPort = ":80"
	}

	return strings.TrimSuffix(strings.ToLower(address.Host), defaultPort)
}

// RegionOf returns the region of one of Amazon's regional endpoints, and "" for all others.
func RegionOf(endpoint *url.URL) string { return s3utils.GetRegionFromURL(*endpoint) }

// CheckBucketName returns an error for a name that no bucket can have.
func CheckBucketName(name string) error {
	if strings.ContainsAny(name, "/:") {
		return errors.New("write only the bucket's name, such as company-backups, and a folder in it as prefix")
	}
	if strings.TrimSpace(name) != name || s3utils.CheckValidBucketName(name) != nil {
		return fmt.Errorf("%q is not the name of a bucket: names have 3 to 63 letters, digits, dots and hyphens", name)
	}

	return nil
}

const maxPrefixBytes = 512 // an S3 key has at most 1,024

var prefixFolder = regexp.MustCompile(`^[\pL\pN_.=+@()-]([\pL\pN_.=+@() -]*[\pL\pN_.=+@()-])?$`)

// CleanPrefix returns a prefix that is empty or ends with a slash, and doesn't begin with one. So
// "bcm" and "/bcm/" are the same place, and neither includes "bcm2/".
func CleanPrefix(prefix string) (string, error) {
	trimmed := strings.Trim(prefix, "/")
	if trimmed == "" {
		return "", nil
	}
	if len(trimmed) > maxPrefixBytes {
		return "", fmt.Errorf("must not be longer than %d bytes", maxPrefixBytes)
	}

	for folder := range strings.SplitSeq(trimmed, "/") {
		if folder == "." || folder == ".." || !prefixFolder.MatchString(folder) {
			return "", fmt.Errorf("%q is not a folder in a bucket; write names of letters, digits, dots and hyphens "+
				"with single slashes between them, such as bcm/ or backups/site-1/", prefix)
		}
	}

	return trimmed + "/", nil
}

// address returns the URL of an object, or of the bucket if key is empty.
func (c *Client) address(key string, query url.Values) *url.URL {
	address := *c.endpoint
	address.Path = "/"

	if c.config.VirtualHost || s3utils.IsVirtualHostSupported(address, c.config.Bucket) {
		address.Host = c.config.Bucket + "." + address.Host
	} else {
		address.Path += c.config.Bucket + "/"
	}

	if key != "" {
		address.Path += c.config.Prefix + key
	}

	address.RawPath = s3utils.EncodePath(address.Path)
	address.RawQuery = s3utils.QueryEncode(query)

	return &address
}
