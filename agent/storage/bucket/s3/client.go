package s3

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"bcm/fsm"
	"bcm/internal/dial"
)

// Client makes requests to one prefix of a bucket. It is safe for concurrent use.
type Client struct {
	*connection

	capabilities atomic.Pointer[fsm.BucketCapabilities]
}

// connection is the part of a client that [Client.WithCapabilities] shares.
type connection struct {
	config    Config
	endpoint  *url.URL
	transport *http.Transport
	region    atomic.Pointer[string]
	pageSize  int
	keys      keyring

	ignoreVersionIDs atomic.Bool

	parallel *parallelLimit
	requests *rate.Limiter
	upload   *rate.Limiter
	download *rate.Limiter

	clock  clock
	outage outage
}

// New returns a client without making a request. Until [Client.SetCapabilities], it uses only
// features that every provider has.
func New(config Config) (*Client, error) {
	endpoint, err := ParseEndpoint(config.Endpoint, config.Bucket, config.AllowHTTP)
	if err != nil {
		return nil, fmt.Errorf("endpoint: %w", err)
	}
	if err := CheckBucketName(config.Bucket); err != nil {
		return nil, fmt.Errorf("name: %w", err)
	}
	if config.Prefix, err = CleanPrefix(config.Prefix); err != nil {
		return nil, fmt.Errorf("prefix: %w", err)
	}
	if config.KeySource == nil && (config.AccessKey == "" || config.SecretKey == "") {
		return nil, errors.New("a bucket needs an access key and a secret key")
	}

	transport, err := newTransport(config.CA)
	if err != nil {
		return nil, err
	}

	shared := &connection{
		config:    config,
		endpoint:  endpoint,
		transport: transport,
		pageSize:  maxPageSize,
		keys:      keyring{source: config.KeySource, keys: Keys{Access: config.AccessKey, Secret: config.SecretKey}},
		parallel:  newParallelLimit(),
		requests:  newRequestLimit(config.MaxRequests),
		upload:    newBandwidthLimit(config.UploadRate),
		download:  newBandwidthLimit(config.DownloadRate),
	}

	shared.region.Store(new(cmp.Or(config.Region, RegionOf(endpoint), "us-east-1")))

	client := &Client{connection: shared}
	client.SetCapabilities(fsm.BucketCapabilities{})

	return client, nil
}

// newTransport uses only HTTP/1.1: some providers cut HTTP/2 streams, and one bad connection would
// fail all requests.
func newTransport(authorities []byte) (*http.Transport, error) {
	settings := &tls.Config{MinVersion: tls.VersionTLS12}

	if len(authorities) > 0 {
		roots, err := x509.SystemCertPool()
		if err != nil {
			roots = x509.NewCertPool()
		}
		if !roots.AppendCertsFromPEM(authorities) {
			return nil, errors.New("ca_file: the file has no certificate in PEM format")
		}

		settings.RootCAs = roots
	}

	protocols := new(http.Protocols)
	protocols.SetHTTP1(true)

	return &http.Transport{
		DialContext:           dial.Context,
		Proxy:                 http.ProxyFromEnvironment,
		TLSClientConfig:       settings,
		Protocols:             protocols,
		DisableCompression:    true,
		MaxIdleConnsPerHost:   maxParallel,
		IdleConnTimeout:       15 * time.Second, // Amazon closes idle connections after 20 seconds
		TLSHandshakeTimeout:   defaultStall,     // a handshake outlives the request that began it
		ExpectContinueTimeout: time.Second,
		WriteBufferSize:       64 << 10,
		ReadBufferSize:        64 << 10,
	}, nil
}

// Close closes the idle connections.
func (c *Client) Close() { c.transport.CloseIdleConnections() }

// Location returns where the objects are, in canonical form.
func (c *Client) Location() fsm.BucketLocation {
	return fsm.BucketLocation{
		Endpoint: c.endpoint.String(),
		Name:     c.config.Bucket,
		Prefix:   c.config.Prefix,
		Region:   c.config.Region,
	}
}

// ReadOnly reports whether the client refuses to change the bucket.
func (c *Client) ReadOnly() bool { return c.config.ReadOnly }

// Capabilities returns the features that the client uses.
func (c *Client) Capabilities() fsm.BucketCapabilities { return *c.capabilities.Load() }

// SetCapabilities tells the client which features the bucket has.
func (c *Client) SetCapabilities(capabilities fsm.BucketCapabilities) {
	c.capabilities.Store(&capabilities)
}

// IgnoreVersionIDs is for servers that keep no versions, but give each object a version ID all the same.
// Garage ignores such an ID in a request, and Cloudflare R2 refuses it.
func (c *Client) IgnoreVersionIDs() { c.ignoreVersionIDs.Store(true) }

// WithCapabilities returns a client for trying out features. It shares connections, limits and
// counters with c.
func (c *Client) WithCapabilities(capabilities fsm.BucketCapabilities) *Client {
	other := &Client{connection: c.connection}
	other.SetCapabilities(capabilities)

	return other
}
