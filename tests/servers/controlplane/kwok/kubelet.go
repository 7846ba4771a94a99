package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/cri-streaming/pkg/streaming/remotecommand"
	utilexec "k8s.io/utils/exec"
	"sigs.k8s.io/kwok/pkg/apis/internalversion"
	kwokserver "sigs.k8s.io/kwok/pkg/kwok/server"
)

// serveKubelet serves a kubelet's routes for exec and logs, to clients with a certificate of the plane in dir.
//
// It replaces KWOK's own server, which never closes the input of a command, reports an exit code as an internal error, and
// authenticates nobody. Both use the streaming library of the container runtimes.
func serveKubelet(address, dir string) error {
	authority, err := os.ReadFile(filepath.Join(dir, "ca.crt"))
	if err != nil {
		return err
	}
	clients := x509.NewCertPool()
	clients.AppendCertsFromPEM(authority)
	routes := http.NewServeMux()
	routes.HandleFunc("/healthz", func(http.ResponseWriter, *http.Request) {})
	for route, serve := range map[string]func(container, http.ResponseWriter, *http.Request) error{
		"/exec": container.serveExec, "/containerLogs": container.serveLogs,
	} {
		routes.HandleFunc(route+"/{namespace}/{pod}/{container}", func(w http.ResponseWriter, r *http.Request) {
			folder := filepath.Join(dir, "containers", r.PathValue("namespace"), r.PathValue("pod"), r.PathValue("container"))
			if _, err := os.Stat(folder); err != nil {
				http.Error(w, fmt.Sprintf("container not found (%q)", r.PathValue("container")), http.StatusInternalServerError)
			} else if err := serve(container{folder}, w, r); err != nil {
				http.Error(w, err.Error(), http.StatusBadRequest)
			}
		})
	}
	server := http.Server{Addr: address, Handler: routes, TLSConfig: &tls.Config{ClientCAs: clients, ClientAuth: tls.RequireAndVerifyClientCert}}
	return server.ListenAndServeTLS(filepath.Join(dir, "server.crt"), filepath.Join(dir, "server.key"))
}

// container is a folder with the programs in `bin`, and the logs `log` and `previous.log`. tests/src/container.rs fills it.
type container struct{ folder string }

func (c container) serveExec(w http.ResponseWriter, r *http.Request) error {
	streams, err := remotecommand.NewOptions(r)
	if err != nil {
		return err
	}
	command := r.URL.Query()["command"]
	if len(command) == 0 {
		return errors.New("the command is empty")
	}
	remotecommand.ServeExec(w, r, c, "", "", "", command, streams, time.Hour,
		remotecommand.DefaultStreamCreationTimeout, remotecommand.SupportedStreamingProtocols)
	return nil
}

// ExecInContainer runs a program on this computer. As in a container, the program keeps running if its client disconnects.
func (c container) ExecInContainer(_ context.Context, _, _, _ string, argv []string, in io.Reader, stdout, stderr io.WriteCloser,
	_ bool, _ <-chan remotecommand.TerminalSize, _ time.Duration) error {
	command := exec.Command(filepath.Join(c.folder, "bin", filepath.Base(argv[0])), argv[1:]...)
	command.Dir, command.Stdout, command.Stderr = c.folder, stdout, stderr
	command.Env = []string{"HOME=" + c.folder, "PATH=/usr/bin:/bin"}
	if in != nil {
		// With a pipe, Run returns when the program exits, even if the input is still open.
		pipe, err := command.StdinPipe()
		if err != nil {
			return err
		}
		go func() {
			_, _ = io.Copy(pipe, in)
			pipe.Close()
			_, _ = io.Copy(io.Discard, in)
		}()
	}
	err := command.Run()
	if errors.Is(err, os.ErrNotExist) {
		return &exec.Error{Name: argv[0], Err: exec.ErrNotFound}
	}
	exit, hasExited := errors.AsType[*exec.ExitError](err)
	if !hasExited {
		return err
	}
	code := exit.ExitCode()
	if status, ok := exit.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		code = 128 + int(status.Signal())
	}
	// The message of containerd also repeats the command.
	return utilexec.CodeExitError{Code: code, Err: fmt.Errorf("error executing command [%s], exit code %d", strings.Join(argv, " "), code)}
}

func (c container) serveLogs(w http.ResponseWriter, r *http.Request) error {
	files := internalversion.Log{LogsFile: filepath.Join(c.folder, "log"), PreviousLogsFile: filepath.Join(c.folder, "previous.log")}
	kwok, err := kwokserver.NewServer(kwokserver.Config{
		Logs: []*internalversion.Logs{{Spec: internalversion.LogsSpec{Logs: []internalversion.Log{files}}}},
	})
	if err != nil {
		return err
	}
	number := func(name string) *int64 {
		if value, err := strconv.ParseInt(r.FormValue(name), 10, 64); err == nil {
			return &value
		}
		return nil
	}
	return kwok.GetContainerLogs(r.Context(), "", "", "", &corev1.PodLogOptions{
		TailLines: number("tailLines"), LimitBytes: number("limitBytes"), SinceSeconds: number("sinceSeconds"),
		Previous: r.FormValue("previous") == "true",
	}, w, w)
}
