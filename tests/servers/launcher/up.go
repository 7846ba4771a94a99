package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
)

// folderPrefix starts the name of each plane's temporary folder.
const folderPrefix = "configurator-controlplane-"

// command is one line of standard input. Its response is one line of standard output.
type command struct {
	// Do is start, kill, pause, resume, unseal, or pid.
	Do string `json:"do"`
	// Server is a name such as kube-apiserver, etcd, store, store-1, vault.
	Server string `json:"server"`
}

type response struct {
	Error string `json:"error,omitempty"`
	PID   int    `json:"pid,omitempty"`
}

// up starts the servers and executes commands until standard input closes, which also happens if the parent dies.
// It then stops all servers.
func up(dir string, o options) error {
	p, err := newPlane(dir, o)
	if err != nil {
		return err
	}
	defer p.stop()

	ended := make(chan error, 1)
	lines := make(chan []byte)
	go func() {
		in := bufio.NewScanner(os.Stdin)
		for in.Scan() {
			lines <- append([]byte(nil), in.Bytes()...)
		}
		ended <- in.Err()
	}()
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP)
	// The parent may exit before this program sees the end of its input.
	signal.Ignore(syscall.SIGPIPE)

	started := make(chan error, 1)
	go func() { started <- p.start() }()
	out := json.NewEncoder(os.Stdout)
	// Commands wait until the servers have started.
	var commands <-chan []byte
	for {
		select {
		case err := <-started:
			if err != nil {
				return err
			}
			if err := out.Encode(p.info); err != nil {
				return err
			}
			// This program outlives its test for a moment, and a test runner waits until all copies of the test's output are closed.
			os.Stderr.Close()
			commands = lines
		case line := <-commands:
			if err := out.Encode(p.execute(line)); err != nil {
				return err
			}
		case err := <-ended:
			return err
		case <-signals:
			return nil
		}
	}
}

func (p *plane) execute(line []byte) response {
	var c command
	if err := json.Unmarshal(line, &c); err != nil {
		return response{Error: fmt.Sprintf("invalid command %s: %v", line, err)}
	}
	if c.Do == "unseal" {
		return responseOf(p.unseal())
	}
	process, found := p.processes[c.Server]
	if !found {
		return response{Error: fmt.Sprintf("unknown server %q", c.Server)}
	}
	switch c.Do {
	case "start":
		return responseOf(process.start())
	case "kill":
		process.kill()
		return response{}
	case "pause":
		return responseOf(process.signal(syscall.SIGSTOP))
	case "resume":
		return responseOf(process.signal(syscall.SIGCONT))
	case "pid":
		return response{PID: process.pid()}
	}
	return response{Error: fmt.Sprintf("unknown command %q", c.Do)}
}

func responseOf(err error) response {
	if err != nil {
		return response{Error: err.Error()}
	}
	return response{}
}

// lockFile stays locked while the process of a plane runs. If it is unlocked, another process may remove the folder.
const lockFile = "lock"

func lockFolder(dir string) (*os.File, error) {
	// Lock the file before it gets its name, so that sweep never sees it unlocked.
	temporary := filepath.Join(dir, lockFile+".new")
	file, err := os.OpenFile(temporary, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	if err := lock(file); err != nil {
		file.Close()
		return nil, err
	}
	return file, os.Rename(temporary, filepath.Join(dir, lockFile))
}

func lock(file *os.File) error {
	return syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
}

// sweep removes the folders of planes whose process was killed.
func sweep() {
	found, _ := filepath.Glob(filepath.Join(os.TempDir(), folderPrefix+"*"))
	for _, dir := range found {
		file, err := os.Open(filepath.Join(dir, lockFile))
		if err != nil {
			continue
		}
		if lock(file) == nil {
			removeFolder(dir)
		}
		file.Close()
	}
}
