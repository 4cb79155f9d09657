package s3server

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"strings"
)

// Requests returns the number of requests for the bucket that the server has answered so far. Only
// MinIO counts them. Unlike a [Proxy], this doesn't slow the requests down.
func (b Bucket) Requests(ctx context.Context) (int, error) {
	metrics, err := b.Server.call(ctx, http.MethodGet, "/minio/metrics/v3/bucket/api/"+b.Name, nil)
	if err != nil {
		return 0, err
	}

	var sum float64

	for line := range strings.Lines(string(metrics)) {
		if !strings.HasPrefix(line, "minio_bucket_api_total{") {
			continue
		}

		_, value, _ := strings.Cut(strings.TrimSpace(line), "} ")
		count, err := strconv.ParseFloat(value, 64)
		if err != nil {
			return 0, fmt.Errorf("the metric %q: %w", line, err)
		}

		sum += count
	}

	return int(sum), nil
}
