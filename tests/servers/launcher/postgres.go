package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
)

type postgres struct {
	Port     int    `json:"port"`
	Programs string `json:"programs"`
	Log      string `json:"log"`
}

// startPostgres starts a server that, like the official image, trusts its socket and asks other clients for a password.
func (p *plane) startPostgres() error {
	program, err := programIn("TEST_POSTGRES")
	if err != nil {
		return err
	}
	programs, data, port := filepath.Dir(program), filepath.Join(p.dir, "postgres"), freePort()
	run := func(argv ...string) error {
		command := exec.Command(argv[0], argv[1:]...)
		command.Env = p.options.environment(p.dir)
		if output, err := command.CombinedOutput(); err != nil {
			return fmt.Errorf("%v: %w: %s", argv, err, output)
		}
		return nil
	}
	if err := run(withoutRoot(filepath.Join(programs, "initdb"), "--pgdata="+data, "--username=postgres", "--encoding=UTF8",
		"--auth-local=trust", "--auth-host=scram-sha-256", "--no-sync")...); err != nil {
		return err
	}
	server := p.add("postgres", withoutRoot(program, "-D", data, "--listen_addresses=127.0.0.1", fmt.Sprint("--port=", port),
		"--unix_socket_directories="+p.dir, "--fsync=off", "--dynamic_shared_memory_type=mmap",
		// Tests search the log for passwords.
		"--log_statement=all", "--log_min_duration_statement=0")...)
	// After SIGKILL, the server's shared memory would remain.
	server.killSignal = syscall.SIGQUIT
	p.info.Postgres = &postgres{Port: port, Programs: programs, Log: server.log}
	if err := server.start(); err != nil {
		return err
	}
	return server.await(startupTimeout, func() error {
		return run(filepath.Join(programs, "pg_isready"), "--host="+p.dir, fmt.Sprint("--port=", port), "--username=postgres")
	})
}

// withoutRoot wraps a program of PostgreSQL, which must have another user id than 0, and its own path as its first argument.
func withoutRoot(argv ...string) []string {
	if os.Geteuid() != 0 {
		return append([]string{"sh", "-c", `exec "$0" "$@"`}, argv...)
	}
	// A user namespace drops all capabilities. Unlike another account, it can still read the programs in root's cache folder.
	return append([]string{"unshare", "--map-user=65534", "--map-group=65534"}, argv...)
}
