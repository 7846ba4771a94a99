// A cluster with a kubelet runs in new user, mount, process, network, UTS and IPC namespaces.
//
// The launcher starts a copy of itself inside them, and passes on its input and output. The copy's root is an unprivileged user outside:
// the caller, or a user without an account if the caller is root. No link leaves the network. When the first process of the namespaces
// ends, the kernel ends all others, and removes their mounts and links.

package main

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
)

const (
	// userCount is the number of users in the namespace, besides root.
	userCount = 65536
	// firstUnusedID starts a range of ids that neither useradd nor systemd assigns.
	firstUnusedID = 1_900_000_000
	namespaces    = syscall.CLONE_NEWUSER | syscall.CLONE_NEWNS | syscall.CLONE_NEWPID | syscall.CLONE_NEWNET | syscall.CLONE_NEWUTS | syscall.CLONE_NEWIPC
	systemPath    = "/usr/sbin:/usr/bin:/sbin:/bin"
)

// enterScript has these parameters: the folder, the registry, the flags of nsenter, and the first process.
const enterScript = `#!/bin/sh
# Usage: enter [COMMAND...]. Runs a command or a shell in the network of the cluster.
export KUBECONFIG='%[1]s/kubeconfig' PATH='%[1]s/bin':"$PATH" REGISTRY=%[2]s
[ $# -gt 0 ] || set -- "${SHELL:-sh}"
exec nsenter %[3]s --target %[4]d -- "$@"
`

const loadScript = `#!/bin/sh
# Usage: load NAME ARCHIVE. Loads the image in an OCI archive into the node. NAME has a registry and a tag.
exec '%[1]s/servers/ctr' --address '%[1]s/containerd.sock' --namespace k8s.io images import --base-name "${1%%:*}" --index-name "$1" - < "$2" > /dev/null
`

// upConfined runs the servers in the namespaces until standard input closes.
func upConfined(dir string, o options) error {
	for _, folder := range []string{"servers", "bin"} {
		if err := copyPrograms(filepath.Join(o.node, folder), filepath.Join(dir, folder)); err != nil {
			return err
		}
	}
	if os.Geteuid() == 0 {
		if err := os.Chown(dir, firstUnusedID, firstUnusedID); err != nil {
			return err
		}
	}
	command := confined(filepath.Join(dir, "servers/launcher"), "-confined="+dir, fmt.Sprint("-audit=", o.audit))
	command.Env = []string{"PATH=" + filepath.Join(dir, "servers") + ":" + systemPath}
	input, err := command.StdinPipe()
	if err != nil {
		return err
	}
	output, err := command.StdoutPipe()
	if err != nil {
		return err
	}
	var messages strings.Builder
	command.Stderr = &messages
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP)
	signal.Ignore(syscall.SIGPIPE)
	if err := startConfined(command); err != nil {
		return err
	}
	go func() {
		<-signals
		input.Close()
	}()
	go func() {
		_, _ = io.Copy(input, os.Stdin)
		input.Close()
	}()

	responses := bufio.NewReader(output)
	var loadError error
	if info, err := responses.ReadString('\n'); err == nil {
		if loadError = prepareAccess(dir, command.Process.Pid, o.images); loadError == nil {
			fmt.Print(info)
			// This program outlives its test for a moment, and a test runner waits until all copies of the test's output are closed.
			os.Stderr.Close()
			_, _ = io.Copy(os.Stdout, responses)
		}
	}
	input.Close()
	if err := command.Wait(); err != nil {
		return fmt.Errorf("the node failed: %w\n%s", err, &messages)
	}
	return loadError
}

// prepareAccess writes the scripts `enter` and `load`, and loads the images.
func prepareAccess(dir string, pid int, images []string) error {
	flags := "--net"
	if os.Geteuid() != 0 {
		flags = "--user --preserve-credentials --net"
	}
	for name, text := range map[string]string{
		"enter": fmt.Sprintf(enterScript, dir, nodeIP, flags, pid),
		"load":  fmt.Sprintf(loadScript, dir),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o700); err != nil {
			return err
		}
	}
	for _, image := range images {
		name, archive, _ := strings.Cut(image, "=")
		if err := runTool("sh", filepath.Join(dir, "load"), name, archive); err != nil {
			return fmt.Errorf("cannot load the image %s: %w", name, err)
		}
	}
	return nil
}

// copyPrograms puts the programs where the namespace's user can reach them.
func copyPrograms(from, to string) error {
	entries, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	if err := os.Mkdir(to, 0o755); err != nil {
		return err
	}
	for _, entry := range entries {
		source, err := filepath.EvalSymlinks(filepath.Join(from, entry.Name()))
		if err != nil {
			return err
		}
		target := filepath.Join(to, entry.Name())
		if info, err := os.Stat(source); err == nil && info.Mode()&0o005 == 0o005 && os.Link(source, target) == nil {
			continue
		}
		if err := runTool("install", "--mode=755", source, target); err != nil {
			return err
		}
	}
	return os.Chmod(to, 0o755)
}

// confined returns a command that runs in new namespaces. Start it with startConfined.
func confined(argv ...string) *exec.Cmd {
	// The shell waits until its ids are mapped. It stays as the first process, to reap the orphans of containers.
	command := exec.Command("/bin/sh", append([]string{"-c", `read -r _ <&3 && "$@" 3<&-; exit`, "sh"}, argv...)...)
	command.Dir = "/"
	command.SysProcAttr = &syscall.SysProcAttr{Cloneflags: namespaces, Setsid: true}
	if os.Geteuid() == 0 {
		ids := []syscall.SysProcIDMap{{HostID: firstUnusedID, Size: 1 + userCount}}
		command.SysProcAttr.UidMappings, command.SysProcAttr.GidMappings = ids, ids
		command.SysProcAttr.GidMappingsEnableSetgroups = true
		command.SysProcAttr.Credential = &syscall.Credential{}
	}
	return command
}

func startConfined(command *exec.Cmd) error {
	waiting, mapped, err := os.Pipe()
	if err != nil {
		return err
	}
	defer waiting.Close()
	defer mapped.Close()
	command.ExtraFiles = []*os.File{waiting}
	if err := command.Start(); err != nil {
		return fmt.Errorf("cannot create namespaces: %w; this computer must allow user namespaces", err)
	}
	if os.Geteuid() != 0 {
		pid := command.Process.Pid
		if err := errors.Join(mapIDs(pid, "uid", os.Geteuid()), mapIDs(pid, "gid", os.Getegid())); err != nil {
			mapped.Close()
			_ = command.Wait()
			return err
		}
	}
	_, err = mapped.WriteString("\n")
	return err
}

// mapIDs makes the caller the root of a namespace, and gives it the caller's subordinate ids. The kind is uid or gid.
func mapIDs(pid int, kind string, own int) error {
	account, err := user.Current()
	if err != nil {
		return err
	}
	ranges, _ := os.ReadFile("/etc/sub" + kind)
	for line := range strings.Lines(string(ranges)) {
		fields := strings.Split(strings.TrimSpace(line), ":")
		if len(fields) != 3 || fields[0] != account.Username && fields[0] != account.Uid {
			continue
		}
		if count, _ := strconv.Atoi(fields[2]); count >= userCount {
			return runTool("new"+kind+"map", fmt.Sprint(pid), "0", fmt.Sprint(own), "1", "1", fields[1], fmt.Sprint(userCount))
		}
	}
	return fmt.Errorf("/etc/sub%s gives %s no range of %d ids; add one with `usermod --add-sub%[1]ss`", kind, account.Username, userCount)
}

// removeFolder removes the folder of a plane. The files of containers belong to subordinate users, so only their root can remove them.
func removeFolder(dir string) {
	if os.RemoveAll(dir) == nil {
		return
	}
	if command := confined("rm", "-rf", dir); startConfined(command) == nil {
		_ = command.Wait()
	}
}

// prepareNamespaces gives the node its name, its folders and its network.
func prepareNamespaces(dir string) error {
	if os.Getppid() != 1 {
		return errors.New("-confined is for internal use; pass -node")
	}
	serverIP = nodeIP
	if err := syscall.Sethostname([]byte(nodeName)); err != nil {
		return err
	}
	resolver := filepath.Join(dir, "resolv.conf")
	if err := os.WriteFile(resolver, []byte("nameserver "+nodeIP+"\n"), 0o644); err != nil {
		return err
	}
	steps := [][]string{
		// Cut the ties to the computer's mounts. The kubelet then shares its own with the containers.
		{"mount", "--make-rprivate", "/"},
		{"mount", "--make-rshared", "/"},
		{"mount", "-t", "proc", "proc", "/proc"},
		{"mount", "--bind", resolver, "/etc/resolv.conf"},
		{"ip", "link", "set", "lo", "up"},
		// Both ends of this link are inside. It exists because Services need a default route.
		{"ip", "link", "add", "node", "type", "veth", "peer", "name", "nowhere"},
		{"ip", "address", "add", nodeIP + "/24", "dev", "node"},
		{"ip", "link", "set", "node", "up"},
		{"ip", "link", "set", "nowhere", "up"},
		{"ip", "route", "add", "default", "dev", "node"},
	}
	for _, folder := range []string{"/run", "/var/lib", "/var/log"} {
		own := filepath.Join(dir, "root", folder)
		steps = append(steps, []string{"mkdir", "-p", own}, []string{"mount", "--bind", own, folder})
	}
	for _, step := range steps {
		if err := runTool(step...); err != nil {
			return err
		}
	}
	// This setting belongs to the network namespace.
	return os.WriteFile("/proc/sys/net/ipv4/ip_forward", []byte("1"), 0)
}
