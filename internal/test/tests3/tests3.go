// Package tests3 runs a real S3 server for a test: SeaweedFS with one bucket, in a temporary folder. It checks signatures.
package tests3

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// The credentials and the region of every server.
const AccessKey, SecretKey, Region = "id", "secret", "us-east-1"

const bucket = "recordings"

// Host is another machine than the test's, such as a testnet.Host.
type Host interface {
	Place(*exec.Cmd) // makes a program run there
	Dial(ctx context.Context, network, addr string) (net.Conn, error)
}

// Server is a running S3 server.
type Server struct {
	*testproc.Process

	t      *testing.T
	host   Host // nil = where the test runs
	addr   string
	args   []string
	client *minio.Client
}

// Start starts a server on loopback. It ends with the test.
func Start(t *testing.T) *Server { t.Helper(); return StartOn(t, nil, "127.0.0.1") }

// StartOn is Start at an IP address of another host.
func StartOn(t *testing.T, host Host, ip string) *Server {
	t.Helper()
	dir := t.TempDir()
	identities := filepath.Join(dir, "s3.json")
	const doc = `{"identities":[{"name":"archive","credentials":[{"accessKey":%q,"secretKey":%q}],"actions":["Admin","Read","List","Write"]}]}`
	if err := os.WriteFile(identities, fmt.Appendf(nil, doc, AccessKey, SecretKey), 0o600); err != nil {
		t.Fatal(err)
	}
	s := &Server{t: t, host: host, args: []string{
		"server", "-dir", dir, "-s3", "-s3.config", identities, "-ip", ip, "-ip.bind", ip, "-s3.port.iceberg", "0",
		"-master.telemetry=false", "-master.volumeSizeLimitMB", "64", "-volume.max", "100",
	}}
	for _, flag := range []string{"-master.port", "-volume.port", "-filer.port", "-s3.port"} {
		port := testproc.FreePort(t)
		s.args = append(s.args, flag, port, flag+".grpc", testproc.FreePort(t))
		s.addr = net.JoinHostPort(ip, port)
	}
	transport := &http.Transport{DisableKeepAlives: true}
	if host != nil {
		transport.DialContext = host.Dial
	}
	var err error
	s.client, err = minio.New(s.addr, &minio.Options{
		Creds: credentials.NewStaticV4(AccessKey, SecretKey, ""), Region: Region, Transport: transport, MaxRetries: 1,
	})
	if err != nil {
		t.Fatal(err)
	}
	s.Run()
	return s
}

// Run starts the server, again after Stop, and returns when it stores objects.
func (s *Server) Run() {
	s.t.Helper()
	cmd := exec.Command(testtool.Find(s.t, "weed", "micromamba install -c conda-forge seaweedfs"), s.args...)
	cmd.Dir = s.t.TempDir()
	if s.host != nil {
		s.host.Place(cmd)
	}
	s.Process = testproc.Start(s.t, "weed", cmd)
	testproc.Eventually(s.t, "the S3 server stores an object", s.probe)
}

func (s *Server) probe() error {
	const key, content = "tests3.probe", "x"
	ctx := s.t.Context()
	exists, err := s.client.BucketExists(ctx, bucket)
	if err == nil && !exists {
		err = s.client.MakeBucket(ctx, bucket, minio.MakeBucketOptions{})
	}
	if err != nil {
		return err
	}
	_, err = s.client.PutObject(ctx, bucket, key, strings.NewReader(content), int64(len(content)), minio.PutObjectOptions{DisableContentSha256: true})
	if err != nil {
		return err
	}
	return s.client.RemoveObject(ctx, bucket, key, minio.RemoveObjectOptions{})
}

// URL returns the address of a prefix in the bucket, as the archive's s3.url wants it.
func (s *Server) URL(prefix string) string {
	return strings.TrimSuffix("http://"+s.addr+"/"+bucket+"/"+prefix, "/")
}

// Keys returns those of all objects that begin with a prefix.
func (s *Server) Keys(prefix string) (keys []string) {
	s.t.Helper()
	for object := range s.client.ListObjectsIter(s.t.Context(), bucket, minio.ListObjectsOptions{Prefix: prefix, Recursive: true}) {
		if object.Err != nil {
			s.t.Fatal(object.Err)
		}
		keys = append(keys, object.Key)
	}
	return keys
}
