package s3

import (
	"context"
	"net"
	"net/http"
	"net/url"
)

// SetPageSize lets a few objects fill many pages.
func (c *Client) SetPageSize(size int) { c.pageSize = size }

// SetDialer replaces the network, for tests in a synctest bubble.
func (c *Client) SetDialer(dial func(ctx context.Context, network, address string) (net.Conn, error)) {
	c.transport.DialContext, c.transport.Proxy = dial, func(*http.Request) (*url.URL, error) { return nil, nil }
}

// Address returns the URL of an object.
func (c *Client) Address(key string) string { return c.address(key, nil).String() }
