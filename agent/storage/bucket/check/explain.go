package check

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"bcm/agent/storage/bucket/s3"
)

// These functions turn a failed request into a problem whose text says what is wrong and what to do.

// failed records a failed request as a problem. kind is used if only this action failed; an outage gets its
// own kind. right is the S3 permission that the action needs.
func (c *checker) failed(err error, kind Kind, action, right string) {
	failure, ok := errors.AsType[*s3.Error](err)

	switch {
	case !ok || errors.Is(err, context.Canceled):
		c.problem(Unavailable, "the check of the bucket was interrupted: %v", err)
	case errors.Is(err, s3.ErrUnavailable):
		c.problem(Unavailable, "%s%s", c.explainSilence(failure), proxyHint(failure))
	case s3.IsOutage(err):
		c.problem(Unusable, "%s%s", c.explainRefusal(failure), proxyHint(failure))
	case errors.Is(err, s3.ErrDenied):
		c.problem(kind, "the keys may not %s in the bucket %s (%s); allow %s in their policy",
			action, c.bucketPath(), failure.Detail(), right)
	case errors.Is(err, s3.ErrChecksum):
		c.problem(Unavailable, "%s returns other data than was stored; check the server and the proxies in front of it",
			c.client.Location().Endpoint)
	case errors.Is(err, s3.ErrBodyLimit):
		c.problem(kind, "%s refuses large uploads (%s); allow 64 MiB in the proxy in front of it, "+
			"as client_max_body_size does in nginx", c.client.Location().Endpoint, failure.Detail())
	case errors.Is(err, s3.ErrFull):
		c.problem(kind, "the bucket %s is full (%s); raise its quota at the provider", c.bucketPath(), failure.Detail())
	default:
		c.problem(kind, "the server refuses to %s in the bucket %s (%s); check the bucket's settings at the provider",
			action, c.bucketPath(), failure.Detail())
	}
}

// bucketPath returns the bucket's name with the prefix.
func (c *checker) bucketPath() string {
	location := c.client.Location()

	return strings.TrimSuffix(location.Name+"/"+location.Prefix, "/")
}

func proxyHint(failure *s3.Error) string {
	if failure.Proxy == "" {
		return ""
	}

	return "; the request went through the proxy " + failure.Proxy + " (see HTTPS_PROXY and NO_PROXY)"
}

// explainSilence describes a failure that may be temporary.
func (c *checker) explainSilence(failure *s3.Error) string {
	endpoint := c.client.Location().Endpoint
	lookup, isLookup := errors.AsType[*net.DNSError](failure)

	switch {
	case errors.Is(failure, s3.ErrNoKeys):
		return fmt.Sprintf("%s; give the machine a role, or write access_key and secret_key_file", failure.Detail())
	case errors.Is(failure, s3.ErrThrottled):
		return fmt.Sprintf("%s throttles requests (%s); try again later, and set max_requests if it lasts",
			endpoint, failure.Detail())
	case errors.Is(failure, s3.ErrCapped):
		return fmt.Sprintf("the account's cap on downloads or requests is reached (%s); raise it at the provider",
			failure.Detail())
	case isLookup:
		return fmt.Sprintf("the host name %s can't be resolved (%s); check the endpoint, the region in it, and DNS",
			lookup.Name, lookup.Err)
	case strings.Contains(failure.Message, "HTTPS") && strings.HasPrefix(endpoint, "http:"):
		return endpoint + " expects HTTPS; begin the endpoint with https://"
	case errors.Is(failure, s3.ErrNotS3) || failure.Code == "" && failure.Status/100 == 4:
		return fmt.Sprintf("%s doesn't answer like an S3 server (%s); "+
			"the endpoint must be the address of the S3 API, not that of a web console",
			endpoint, strings.TrimPrefix(failure.Detail(), s3.ErrNotS3.Error()+": "))
	case failure.Status != 0:
		return fmt.Sprintf("%s has a problem (%s); try again later, or ask the provider", endpoint, failure.Detail())
	}

	return fmt.Sprintf("%s can't be reached (%s); check the endpoint and its port, the network and the firewall",
		endpoint, failure.Detail())
}

// explainRefusal describes a lasting failure that affects every request, such as wrong access keys.
func (c *checker) explainRefusal(failure *s3.Error) string {
	location := c.client.Location()

	switch {
	case failure.Code == "SignatureDoesNotMatch":
		return "the secret key doesn't belong to the access key (SignatureDoesNotMatch); check secret_key_file. " +
			"If it is right, a proxy may be changing the requests"
	case failure.Code == "ExpiredToken":
		return "the temporary keys have expired (ExpiredToken); put new ones into credentials_file"
	case errors.Is(failure, s3.ErrKeys):
		return fmt.Sprintf("%s doesn't accept the access key (%s); check access_key and the endpoint",
			location.Endpoint, failure.Detail())
	case errors.Is(failure, s3.ErrNoBucket):
		return fmt.Sprintf("the bucket %s doesn't exist at %s; check its name, or create it at the provider",
			location.Name, location.Endpoint)
	case errors.Is(failure, s3.ErrClock):
		return clockProblem(c.client.Skew())
	case errors.Is(failure, s3.ErrRegion) && failure.Region != "":
		return fmt.Sprintf("the bucket %s is in the region %s; write region: %[2]s, and use that region's endpoint",
			location.Name, failure.Region)
	case errors.Is(failure, s3.ErrRegion):
		return fmt.Sprintf("the region is wrong for the bucket %s (%s); write the bucket's region and its endpoint",
			location.Name, failure.Detail())
	case s3.IsPlainPort(failure):
		return location.Endpoint + " answers with plain HTTP; use the server's port for HTTPS, " +
			"or write http:// and allow_http: true if you trust the network"
	case failure.Status != 0:
		return fmt.Sprintf("%s redirects to another address (%s), and bcm follows no redirects; "+
			"write the address of the S3 API for the bucket's region as endpoint", location.Endpoint, failure.Detail())
	}

	return explainCertificate(location.Endpoint, failure)
}

func explainCertificate(endpoint string, err error) string {
	if _, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		return "the certificate of " + endpoint + " is signed by an unknown authority; " +
			"if that is your own, set ca_file to its certificate"
	}

	if invalid, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		err = invalid.Err
	}

	return fmt.Sprintf("the certificate of %s is not valid (%v); "+
		"use the host name that it was issued for, and check its dates and this host's clock", endpoint, err)
}

func clockProblem(skew time.Duration) string {
	const advice = "; set the clock that is wrong, preferably with NTP"

	minutes := int(skew.Abs().Round(time.Minute).Minutes())

	switch {
	case skew.Abs() <= maxSkew:
		return "the server says that this host's clock differs too much from its own" + advice
	case skew > 0:
		return fmt.Sprintf("this host's clock is %d minutes behind the bucket's%s", minutes, advice)
	}

	return fmt.Sprintf("this host's clock is %d minutes ahead of the bucket's%s", minutes, advice)
}
