package s3

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"sync"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"bcm/internal/dial"
)

// Keys sign requests.
type Keys struct {
	Access string
	Secret Secret
	Token  Secret // only of temporary keys
}

// KeySource returns the present keys. refused says that the server has refused those of the last call.
type KeySource func(refused bool) (Keys, error)

// ErrNoKeys is the cause of an error if a [KeySource] has never returned keys.
var ErrNoKeys = errors.New("there are no keys")

// reloadEvery is how soon new keys are used while the old ones still work.
const reloadEvery = 10 * time.Second

// keyring keeps the last keys of a source, also while it fails: a file may be in the middle of a change.
type keyring struct {
	source KeySource // nil if the keys never change

	mutex    sync.Mutex
	keys     Keys
	loadedAt time.Time
}

// get returns the keys for a request. refused are those that the server has just refused, if any.
func (k *keyring) get(refused *Keys) (Keys, error) {
	k.mutex.Lock()
	defer k.mutex.Unlock()

	isRefused := refused != nil && *refused == k.keys
	isRecent := k.keys != Keys{} && time.Since(k.loadedAt) < reloadEvery
	if k.source == nil || isRecent && !isRefused {
		return k.keys, nil
	}

	keys, err := k.source(isRefused)
	k.loadedAt = time.Now()

	switch {
	case err == nil:
		k.keys = keys
	case k.keys == Keys{}:
		return Keys{}, fmt.Errorf("%w: %w", ErrNoKeys, err)
	}

	return k.keys, nil
}

// MachineRole returns the source of the keys that Amazon gives to the role of a machine, a container or a
// pod. It follows the environment variables of Amazon's own programs.
func MachineRole() KeySource {
	role := credentials.NewIAM(os.Getenv("AWS_EC2_METADATA_SERVICE_ENDPOINT"))
	client := &http.Client{Timeout: 3 * time.Second, Transport: &http.Transport{
		DialContext: dial.Context,
		Proxy: func(r *http.Request) (*url.URL, error) {
			if r.URL.Scheme != "https" { // the machine's own service, which no proxy can reach
				return nil, nil
			}
			return http.ProxyFromEnvironment(r)
		},
		DisableKeepAlives: true,
	}}

	return func(refused bool) (Keys, error) {
		if refused {
			role.Expire()
		}

		got, err := role.GetWithContext(&credentials.CredContext{Client: client})
		if err != nil {
			return Keys{}, fmt.Errorf("asking for the role of this machine: %w", err)
		}

		return Keys{Access: got.AccessKeyID, Secret: Secret(got.SecretAccessKey), Token: Secret(got.SessionToken)}, nil
	}
}
