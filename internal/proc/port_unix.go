//go:build unix

package proc

import "syscall"

// tryBind fails if a server could not bind a TCP port of 127.0.0.1.
//
// A child process has a copy of every socket from its fork until its exec, and a copy of a
// listener accepts connections. So this socket never listens, and no child is forked while it exists.
func tryBind(port int) error {
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0)
	if err != nil {
		return err
	}
	defer syscall.Close(fd)
	// Package os forks once without ForkLock. With this option, that child's copy blocks no server on Linux.
	if err := syscall.SetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1); err != nil {
		return err
	}
	return syscall.Bind(fd, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}, Port: port})
}
