package main

import (
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"sync"
	"syscall"
	"time"
)

// process is one server. It keeps its port and data across restarts.
type process struct {
	name string
	argv []string
	env  []string
	log  string
	// input is the standard input, if the server needs one.
	input *os.File
	// killSignal ends the server at once.
	killSignal syscall.Signal

	mutex   sync.Mutex
	command *exec.Cmd
	ended   chan struct{}
}

// spawn starts children on a thread that never exits, because the kernel kills a child when its parent thread exits.
var spawn = make(chan func())

func init() {
	go func() {
		runtime.LockOSThread()
		for start := range spawn {
			start()
		}
	}()
}

func (p *process) start() error {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if p.command != nil {
		return fmt.Errorf("%s is already running", p.name)
	}
	log, err := os.OpenFile(p.log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	command := exec.Command(p.argv[0], p.argv[1:]...)
	command.Stdout, command.Stderr = log, log
	if p.input != nil {
		command.Stdin = p.input
	}
	// The Kubernetes program that is built from source selects its server by this name.
	command.Args[0] = p.name
	command.Env, command.SysProcAttr = p.env, &attributes
	started := make(chan error)
	spawn <- func() { started <- command.Start() }
	if err := <-started; err != nil {
		return fmt.Errorf("cannot start %s: %w", p.name, err)
	}
	ended := make(chan struct{})
	p.command, p.ended = command, ended
	go func() {
		_ = command.Wait()
		p.mutex.Lock()
		p.command = nil
		p.mutex.Unlock()
		close(ended)
	}()
	return nil
}

func (p *process) signal(signal syscall.Signal) error {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if p.command == nil {
		return fmt.Errorf("%s is not running", p.name)
	}
	return p.command.Process.Signal(signal)
}

// kill kills the process, even if it is paused, and waits until it has exited.
func (p *process) kill() {
	p.mutex.Lock()
	command, ended := p.command, p.ended
	p.mutex.Unlock()
	if command != nil {
		_ = command.Process.Signal(p.killSignal)
		_ = command.Process.Signal(syscall.SIGCONT)
		<-ended
	}
}

func (p *process) pid() int {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if p.command == nil {
		return 0
	}
	return p.command.Process.Pid
}

// await polls ready until it succeeds. It fails if the process exits or the limit expires.
func (p *process) await(limit time.Duration, ready func() error) error {
	p.mutex.Lock()
	ended := p.ended
	p.mutex.Unlock()
	deadline := time.After(limit)
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	var last error
	for {
		if last = ready(); last == nil {
			return nil
		}
		select {
		case <-ended:
			return fmt.Errorf("%s exited while starting; the end of its log:\n%s", p.name, tail(p.log))
		case <-deadline:
			return fmt.Errorf("%s is not ready after %s: %w; the end of its log:\n%s", p.name, limit, last, tail(p.log))
		case <-tick.C:
		}
	}
}

func tail(path string) string {
	text, err := os.ReadFile(path)
	if err != nil {
		return err.Error()
	}
	if len(text) > 4000 {
		text = text[len(text)-4000:]
	}
	return string(text)
}
