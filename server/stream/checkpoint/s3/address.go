package s3

import (
	"cmp"
	"errors"
	"net"
	"net/url"
	"regexp"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/s3utils"
)

var (
	// regionName matches what may become part of a host name and a signature.
	regionName = regexp.MustCompile(`^[A-Za-z0-9_-]{1,63}$`)
	// amazonRegion tells a region from other words in Amazon's host names, such as "accelerate".
	amazonRegion = regexp.MustCompile(`^[a-z-]+-\d+$`)
)

// endpoint returns the URL of the service, without the bucket, and how requests name the bucket.
func (o *Options) endpoint(bucket string) (*url.URL, minio.BucketLookupType, error) {
	u, err := url.Parse(cmp.Or(o.Endpoint, DefaultEndpoint))
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.User != nil || strings.Trim(u.Path, "/") != "" {
		return nil, 0, errors.New("invalid S3 endpoint: expected https://HOST or http://HOST, without credentials or a path")
	}
	if o.VirtualHost && net.ParseIP(u.Hostname()) != nil {
		return nil, 0, errors.New("invalid S3 endpoint: virtual-host addresses need a host name, not an IP address")
	}
	// Providers display the address of a bucket, which begins with its name.
	if host, ok := strings.CutPrefix(u.Host, bucket+"."); ok {
		service := url.URL{Scheme: u.Scheme, Host: host}
		if o.VirtualHost || s3utils.IsVirtualHostSupported(service, "") && !s3utils.IsAmazonEndpoint(*u) {
			u = &service
		}
	}
	if o.VirtualHost {
		return u, minio.BucketLookupDNS, nil
	}
	return u, minio.BucketLookupAuto, nil
}

// regionOf returns the region of an endpoint of Amazon, and otherwise DefaultRegion.
func regionOf(endpoint *url.URL) string {
	if region := s3utils.GetRegionFromURL(*endpoint); amazonRegion.MatchString(region) {
		return region
	}
	return DefaultRegion
}
