package main

import "syscall"

// attributes keep Ctrl-C from a server, and let the kernel kill the server if this program dies.
var attributes = syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
