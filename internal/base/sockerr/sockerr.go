// Package sockerr tells the errors of sockets apart on every system. Windows has numbers
// of its own for them, which the constants of package syscall do not match.
package sockerr

import (
	"errors"
	"runtime"
	"slices"
	"syscall"
)

// The numbers of Windows Sockets.
const (
	wsaEMFILE        syscall.Errno = 10024
	wsaEADDRINUSE    syscall.Errno = 10048
	wsaEADDRNOTAVAIL syscall.Errno = 10049
	wsaECONNABORTED  syscall.Errno = 10053
	wsaECONNRESET    syscall.Errno = 10054
	wsaENOBUFS       syscall.Errno = 10055
	wsaECONNREFUSED  syscall.Errno = 10061
)

func is(err error, unix, windows []syscall.Errno) bool {
	if runtime.GOOS == "windows" {
		unix = windows
	}
	var number syscall.Errno
	return errors.As(err, &number) && slices.Contains(unix, number)
}

// Refused tells whether a dial failed because nothing listens at the address.
func Refused(err error) bool {
	return is(err, []syscall.Errno{syscall.ECONNREFUSED}, []syscall.Errno{wsaECONNREFUSED})
}

// Reset tells whether a read or write failed because the peer has ended the connection.
func Reset(err error) bool {
	return is(err, []syscall.Errno{syscall.ECONNRESET, syscall.EPIPE}, []syscall.Errno{wsaECONNRESET, wsaECONNABORTED})
}

// InUse tells whether listening failed because another socket has the address.
func InUse(err error) bool {
	return is(err, []syscall.Errno{syscall.EADDRINUSE}, []syscall.Errno{wsaEADDRINUSE})
}

// Exhausted tells whether a dial failed because this machine is out of ports, file
// descriptors or buffers.
func Exhausted(err error) bool {
	return is(err,
		[]syscall.Errno{syscall.EADDRNOTAVAIL, syscall.EMFILE, syscall.ENFILE, syscall.ENOBUFS},
		[]syscall.Errno{wsaEADDRNOTAVAIL, wsaEADDRINUSE, wsaEMFILE, wsaENOBUFS})
}
