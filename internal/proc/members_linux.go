package proc

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// member is a process of a group, as /proc shows it.
type member struct {
	dir  string
	stat []string // the fields of its file stat, from the state on
}

// Indexes into member.stat.
const (
	statState   = 0
	statParent  = 1
	statGroup   = 2
	statUser    = 11
	statSystem  = 12
	statThreads = 17
)

// members returns the processes of a group, zombies included.
func members(group int) ([]member, error) { return processes(statGroup, group) }

// processes returns those with an id in a field of their file stat.
func processes(field, id int) ([]member, error) {
	all, err := os.ReadDir("/proc")
	if err != nil {
		return nil, err
	}
	var list []member
	for _, entry := range all {
		if name := entry.Name(); name[0] < '1' || name[0] > '9' {
			continue
		}
		dir := filepath.Join("/proc", entry.Name())
		stat, err := os.ReadFile(filepath.Join(dir, "stat"))
		if err != nil {
			continue // it has just ended
		}
		// The name in brackets may hold anything; what follows is numbers.
		fields := strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')')+1:]))
		if len(fields) > statThreads && fields[field] == strconv.Itoa(id) {
			list = append(list, member{dir, fields})
		}
	}
	return list, nil
}

// runs tells whether the process has not ended. One whose main thread has ended
// is shown as a zombie while its other threads go on.
func (m member) runs() bool { return m.stat[statState] != "Z" || m.stat[statThreads] != "1" }

// onlyZombies tells whether all processes of a group have ended. In a container
// whose init reaps no orphans they stay in the group for ever.
func onlyZombies(group int) bool {
	list, err := members(group)
	return err == nil && len(list) > 0 && !slices.ContainsFunc(list, member.runs)
}
