package network

import "syscall"

// stopListening acts on the socket, and so on the copy that a child process has from its fork
// until its exec. Closing a descriptor leaves that copy listening. Waiting for syscall.ForkLock
// is not enough: the lock is released before the child closes its copies.
func stopListening(fd uintptr) { _ = syscall.Shutdown(int(fd), syscall.SHUT_RD) }
