package reports

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
)

// This file serves results without Run.Rerun: stored ones, and those of programs that pass only
// a command line. Its lists have the flags of those releases, and do not grow.

// formerValueFlags are the flags of run that take a value, and whether a rerun needs them.
var formerValueFlags = map[string]bool{
	"--json": false, "--junit": false, "--html": false, "--markdown": false, "--skip": false, "-V": false,
	"--seed": false, "--procs": false, "--baseline": false, "--write-baseline": false,
	"-h": false, "--host": false, "-p": false, "--port": false,
	"--depth": true, "--defect": true, "--policy": true, "--timeout": true, "--settle": true,
	"-u": true, "--username": true, "-P": true, "--password": true, "--start": true,
	"--cafile": true, "--cert": true, "--key": true, "--server-name": true, "--also": true,
	"--capath": true, "--key-passphrase-file": true, "--alpn": true, "--tls-alpn": true, "--ws-header": true,
	"--password-file": true, "--topic-prefix": true, "--id-prefix": true,
	"--preset": true, "--max-connections": true, "--connect-rate": true, "--reconnect-gap": true,
	"--stop": true, "--kill": true, "--start-timeout": true, "--node": true,
	"--config": true, "--variant": true, "--second-username": true, "--second-password": true,
	"--denied-publish": true, "--denied-subscribe": true, "--auth-method": true,
}

// formerSwitches are the flags without a value that a rerun needs.
var formerSwitches = []string{"--strict", "--slow", "--shuffle", "--insecure", "--exclusive", "--safe", "--checks-passwords"}

// defaultSeed is that of a run without --seed.
const defaultSeed = 1

// formerRerun derives Run.Rerun from the recorded command line.
func (r Result) formerRerun() []string {
	var flags []string
	hasFile, hasAddress, args := false, false, r.Run.Command
	for i := 0; i < len(args); i++ {
		name, value, assigned := strings.Cut(args[i], "=")
		needed, takesValue := formerValueFlags[name]
		if takesValue && !assigned && i+1 < len(args) {
			i++
			value = args[i]
		}
		switch {
		case slices.Contains(formerSwitches, name) && !assigned:
			flags = append(flags, name)
		case needed:
			flags = append(flags, name, unmasked(name, value))
		case name == "--host", name == "--port", strings.HasPrefix(name, "-h"), strings.HasPrefix(name, "-p"),
			!strings.HasPrefix(name, "-") && strings.Contains(name, "://"):
			hasAddress = true
		}
		hasFile = hasFile || name == "--config"
	}
	if r.Run.Seed != 0 && r.Run.Seed != defaultSeed {
		flags = append(flags, "--seed", strconv.FormatInt(r.Run.Seed, 10))
	}
	words := []string{"mqttcheck", "run"}
	// A target file may have more of the address than a result shows.
	if r.Target.URL != "" && !r.Target.Embedded && (hasAddress || !hasFile) {
		words = append(words, unmasked("--url", r.Target.URL))
	}
	return append(words, flags...)
}

// unmasked returns the variable of a flag in place of a value that was masked.
func unmasked(flag, value string) string {
	if !slices.Contains(secretFlags, flag) && !strings.Contains(value, masked) {
		return value
	}
	name := cmp.Or(map[string]string{"-u": "username", "-P": "password"}[flag], strings.TrimPrefix(flag, "--"))
	return "${MQTTCHECK_" + strings.ToUpper(strings.ReplaceAll(name, "-", "_")) + ":?}"
}
