package main

import (
	"crypto/rand"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
)

type s3 struct {
	URL       string `json:"url"`
	AccessKey string `json:"accessKey"`
	SecretKey string `json:"secretKey"`
}

// startS3 starts SeaweedFS with the bucket `backups`, and one identity that must sign its requests.
func (p *plane) startS3() error {
	program, err := programIn("TEST_SEAWEEDFS")
	if err != nil {
		return err
	}
	a, data := p.authority, filepath.Join(p.dir, "s3")
	if err := os.Mkdir(data, 0o700); err != nil {
		return err
	}
	info := &s3{AccessKey: rand.Text(), SecretKey: rand.Text()}
	identities := fmt.Appendf(nil, `{"identities": [{"name": "tests", "actions": ["Read", "Write", "List"],
		"credentials": [{"accessKey": %q, "secretKey": %q}]}]}`, info.AccessKey, info.SecretKey)
	if err := os.WriteFile(a.path("s3.json"), identities, 0o600); err != nil {
		return err
	}
	arguments := []string{program, "-logtostderr", "server", "-dir=" + data, "-ip=127.0.0.1", "-ip.bind=127.0.0.1",
		"-master.telemetry=false", "-master.telemetry.url=", "-master.peers=none", "-master.volumeSizeLimitMB=64",
		"-volume.max=32", "-volume.minFreeSpace=0", "-filer.localSocket=" + a.path("filer.sock"),
		"-s3", "-s3.config=" + a.path("s3.json"), "-s3.iam=false", "-s3.port.iceberg=0", "-s3.localSocket=" + a.path("s3.sock"),
		"-s3.cert.file=" + a.path("server.crt"), "-s3.key.file=" + a.path("server.key")}
	ports := map[string]int{}
	for _, part := range []string{"master", "volume", "filer", "s3"} {
		grpc := freePort()
		ports[part] = freePort()
		// No flag moves these sockets.
		p.leftovers = append(p.leftovers, fmt.Sprintf("/tmp/seaweedfs-%s-grpc-%d.sock", part, grpc))
		arguments = append(arguments, fmt.Sprintf("-%s.port=%d", part, ports[part]), fmt.Sprintf("-%s.port.grpc=%d", part, grpc))
	}
	info.URL = fmt.Sprint("https://127.0.0.1:", ports["s3"])
	p.info.S3 = info
	server := p.add("s3", arguments...)
	if err := server.start(); err != nil {
		return err
	}
	if err := server.await(startupTimeout, p.probe(p.client, info.URL+"/healthz", "")); err != nil {
		return err
	}
	// The first file creates the bucket, and shows that a volume accepts writes.
	return server.await(startupTimeout, func() error {
		url := fmt.Sprintf("http://127.0.0.1:%d/buckets/backups/ready", ports["filer"])
		request, err := http.NewRequest("PUT", url, strings.NewReader("ready"))
		if err == nil {
			_, err = send(p.client, request)
		}
		return err
	})
}
