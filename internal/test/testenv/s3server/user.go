package s3server

import (
	"archive/zip"
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
)

var (
	bucketRights = []string{
		"s3:ListBucket",
		"s3:ListBucketVersions",
		"s3:GetBucketObjectLockConfiguration",
		"s3:GetLifecycleConfiguration",
	}
	objectRights = []string{
		"s3:GetObject",
		"s3:GetObjectVersion",
		"s3:PutObject",
		"s3:GetObjectRetention",
		"s3:PutObjectRetention",
		"s3:DeleteObject",
		"s3:DeleteObjectVersion",
	}
)

type statement struct {
	Effect    string
	Principal map[string][]string `json:",omitempty"`
	Action    []string
	Resource  []string
}

type policy struct {
	Version   string
	Statement []statement
}

// Writer returns the bucket with new keys that have the rights of the manual's policy, except those
// in without. On versitygw, the keys of earlier calls lose their rights.
func (b Bucket) Writer(t testing.TB, without ...string) Bucket {
	t.Helper()

	isDenied := func(right string) bool { return slices.Contains(without, right) }
	whole, objects := "arn:aws:s3:::"+b.Name, "arn:aws:s3:::"+b.Name+"/*"

	var statements []statement

	for resource, rights := range map[string][]string{whole: bucketRights, objects: objectRights} {
		// MinIO derives some rights from others, unless they are denied.
		for _, right := range rights {
			effect := "Allow"
			if isDenied(right) {
				effect = "Deny"
			}

			statements = append(statements, statement{
				Effect:   effect,
				Action:   []string{right},
				Resource: []string{resource},
			})
		}
	}

	return b.withPolicy(t, policy{Version: "2012-10-17", Statement: statements})
}

// Reader returns the bucket with new keys that can't change anything.
func (b Bucket) Reader(t testing.TB) Bucket {
	t.Helper()

	return b.Writer(t, "s3:PutObject", "s3:PutObjectRetention", "s3:DeleteObject", "s3:DeleteObjectVersion")
}

// WithPolicy returns the bucket with new keys that have a policy in JSON, whose actions and
// resources are lists.
func (b Bucket) WithPolicy(t testing.TB, document string) Bucket {
	t.Helper()

	var parsed policy

	decoder := json.NewDecoder(strings.NewReader(document))
	decoder.DisallowUnknownFields()

	if err := decoder.Decode(&parsed); err != nil {
		t.Fatalf("the policy: %v", err)
	}

	return b.withPolicy(t, parsed)
}

func (b Bucket) withPolicy(t testing.TB, rights policy) Bucket {
	t.Helper()

	user, err := b.withKeys("user"+rand.Text()[:12], rand.Text())
	if err != nil {
		t.Fatal(err)
	}

	add := user.addMinIOUser
	if b.Server.Kind == Versitygw {
		add = user.addVersitygwUser
	}

	if err := add(t.Context(), rights); err != nil {
		t.Fatalf("adding a user: %v", err)
	}

	return user
}

// addMinIOUser imports the user, because the request that adds one must be encrypted.
func (b Bucket) addMinIOUser(ctx context.Context, rights policy) error {
	files := map[string]any{
		"policies.json":      rights,
		"users.json":         map[string]string{"secretKey": b.SecretKey, "status": "enabled"},
		"user_mappings.json": map[string]any{"version": 1, "policy": b.AccessKey},
	}

	var archive bytes.Buffer

	writer := zip.NewWriter(&archive)

	for name, content := range files {
		file, err := writer.Create("iam-assets/" + name)
		if err != nil {
			return err
		}

		if err := json.NewEncoder(file).Encode(map[string]any{b.AccessKey: content}); err != nil {
			return err
		}
	}

	if err := writer.Close(); err != nil {
		return err
	}

	_, err := b.Server.call(ctx, http.MethodPut, "/minio/admin/v3/import-iam", archive.Bytes())

	return err
}

// addVersitygwUser gives the rights by the bucket's policy, because users have none of their own.
func (b Bucket) addVersitygwUser(ctx context.Context, rights policy) error {
	account := fmt.Appendf(nil, "<Account><Access>%s</Access><Secret>%s</Secret><Role>user</Role></Account>",
		b.AccessKey, b.SecretKey)
	if _, err := b.Server.call(ctx, http.MethodPatch, "/create-user", account); err != nil {
		return err
	}

	for i := range rights.Statement {
		rights.Statement[i].Principal = map[string][]string{"AWS": {b.AccessKey}}
	}

	document, err := json.Marshal(rights)
	if err != nil {
		return err
	}

	_, err = b.Server.call(ctx, http.MethodPut, "/"+b.Name+"?policy=", document)

	return err
}
