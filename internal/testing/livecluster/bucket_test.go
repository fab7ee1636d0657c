//go:build live && unix

package livecluster

import (
	"crypto/md5"
	"encoding/xml"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/fstest"
	"time"
)

// A bucket is an in-memory object store that implements the part of the S3 API that Restate uses.
type bucket struct {
	*httptest.Server
	lock      sync.Mutex
	objects   map[string][]byte
	encodings map[string]string // Content-Encoding by object name
	// slowObjects matches the names whose upload takes slowUploadTime. Nil matches none.
	slowObjects atomic.Pointer[regexp.Regexp]
	slowUploads atomic.Int64 // number of such uploads so far
	isReadOnly  atomic.Bool  // uploads are denied
}

func newBucket(t testing.TB, host string) *bucket {
	b := &bucket{objects: make(map[string][]byte), encodings: make(map[string]string)}
	b.Server = listen(t, host, b)
	return b
}

// slowUploadTime exceeds the 13 s for which restatectl waits by default.
const slowUploadTime = 16 * time.Second

// delaySnapshotsOf makes each snapshot of a partition take slowUploadTime, as if it were large.
func (b *bucket) delaySnapshotsOf(partition int) {
	b.slowObjects.Store(regexp.MustCompile(fmt.Sprintf(`/%d/[^/]+/metadata\.json$`, partition)))
}

// shortTrimDelay is the TOML that lets Restate trim a log soon after a snapshot, instead of 10
// minutes later.
const shortTrimDelay = "worker.trim-delay-interval = \"1s\"\n"

// settings returns the TOML that makes a node store partition snapshots in the bucket.
func (b *bucket) settings() string {
	return shortTrimDelay + `worker.snapshots.destination = "s3://bucket/snapshots"
` + b.credentials()
}

// credentials returns the TOML with the bucket's endpoint and credentials.
func (b *bucket) credentials() string {
	return fmt.Sprintf(`worker.snapshots.aws-region = "us-east-1"
worker.snapshots.aws-access-key-id = "x"
worker.snapshots.aws-secret-access-key = "y"
worker.snapshots.aws-endpoint-url = %q
worker.snapshots.aws-allow-http = true
`, b.URL)
}

// download copies all objects into a new directory, and returns that of the snapshot repository.
func (b *bucket) download(t testing.TB) string {
	b.lock.Lock()
	defer b.lock.Unlock()
	files := make(fstest.MapFS)
	for name, object := range b.objects {
		files[strings.TrimPrefix(name, "/bucket/")] = &fstest.MapFile{Data: object}
	}
	dir := t.TempDir()
	if err := os.CopyFS(dir, files); err != nil {
		t.Fatal(err)
	}
	return filepath.Join(dir, "snapshots")
}

func (b *bucket) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return
	}
	if slow := b.slowObjects.Load(); slow != nil && r.Method == http.MethodPut && slow.MatchString(r.URL.Path) {
		b.slowUploads.Add(1)
		time.Sleep(slowUploadTime)
	}
	b.lock.Lock()
	defer b.lock.Unlock()
	object, exists := b.objects[r.URL.Path]
	tag := func(object []byte) string { return fmt.Sprintf("\"%x\"", md5.Sum(object)) }
	query := r.URL.Query()
	switch {
	case b.isReadOnly.Load() && (r.Method == http.MethodPut || r.Method == http.MethodPost):
		w.WriteHeader(http.StatusForbidden)
	case query.Has("uploads") || query.Has("uploadId"):
		b.multipart(w, r, body)
	case r.Method == http.MethodPut:
		if match := r.Header.Get("If-Match"); r.Header.Get("If-None-Match") == "*" && exists || match != "" && match != tag(object) {
			w.WriteHeader(http.StatusPreconditionFailed)
			return
		}
		b.objects[r.URL.Path], b.encodings[r.URL.Path] = body, r.Header.Get("Content-Encoding")
		w.Header().Set("ETag", tag(body))
	case query.Get("list-type") == "2":
		b.list(w, query.Get("prefix"))
	case r.Method == http.MethodDelete:
		delete(b.objects, r.URL.Path)
		w.WriteHeader(http.StatusNoContent)
	case !exists:
		w.WriteHeader(http.StatusNotFound)
	default:
		w.Header().Set("ETag", tag(object))
		if codec := b.encodings[r.URL.Path]; codec != "" {
			w.Header().Set("Content-Encoding", codec)
		}
		w.Header().Set("Last-Modified", "Thu, 01 Jan 2026 00:00:00 GMT")
		w.Header().Set("Content-Length", fmt.Sprint(len(object)))
		if r.Method != http.MethodHead {
			_, _ = w.Write(object)
		}
	}
}

func (b *bucket) multipart(w http.ResponseWriter, r *http.Request, body []byte) {
	part := r.URL.Path + "?part="
	switch {
	case r.Method == http.MethodPut:
		b.objects[part+fmt.Sprintf("%05s", r.URL.Query().Get("partNumber"))] = body
		w.Header().Set("ETag", `"part"`)
	case r.URL.Query().Has("uploads"):
		fmt.Fprint(w, "<InitiateMultipartUploadResult><UploadId>1</UploadId></InitiateMultipartUploadResult>")
	default:
		var whole []byte
		for _, name := range slices.Sorted(maps.Keys(b.objects)) {
			if strings.HasPrefix(name, part) {
				whole = append(whole, b.objects[name]...)
				delete(b.objects, name)
			}
		}
		if r.Method == http.MethodPost {
			b.objects[r.URL.Path] = whole
			fmt.Fprint(w, `<CompleteMultipartUploadResult><ETag>"whole"</ETag></CompleteMultipartUploadResult>`)
		}
	}
}

func (b *bucket) list(w http.ResponseWriter, prefix string) {
	type object struct {
		Key, LastModified, ETag string
		Size                    int
	}
	result := struct {
		XMLName     xml.Name `xml:"ListBucketResult"`
		IsTruncated bool
		Contents    []object
	}{}
	for _, name := range slices.Sorted(maps.Keys(b.objects)) {
		if key := strings.TrimPrefix(name, "/bucket/"); strings.HasPrefix(key, prefix) {
			result.Contents = append(result.Contents, object{
				Key:          key,
				LastModified: "2026-01-01T00:00:00.000Z",
				ETag:         `"e"`,
				Size:         len(b.objects[name]),
			})
		}
	}
	_ = xml.NewEncoder(w).Encode(result)
}
