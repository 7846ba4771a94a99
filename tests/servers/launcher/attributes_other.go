//go:build !linux

package main

import "syscall"

// attributes keep Ctrl-C from a server. This program receives the signal, and stops the server.
var attributes = syscall.SysProcAttr{Setpgid: true}
