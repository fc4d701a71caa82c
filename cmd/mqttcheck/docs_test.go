package main

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
)

const repository = "../.."

// pages returns the text of each page of the manual by its path.
func pages(t *testing.T) map[string]string {
	t.Helper()
	texts := map[string]string{}
	for _, pattern := range []string{"*.md", "docs/*.md", "docs/*/*.md", "brokers/*.md", "test/*/*.md"} {
		paths, err := filepath.Glob(filepath.Join(repository, pattern))
		if err != nil {
			t.Fatal(err)
		}
		for _, path := range paths {
			text, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			texts[path] = string(text)
		}
	}
	return texts
}

// fence matches a block of code, with its language and its lines.
var fence = regexp.MustCompile("(?ms)^ *```(\\w*)\n(.*?)^ *```$")

// Whole runs and real brokers are too much for a test, but their command lines can be read.
func TestEveryCommandInTheDocsParses(t *testing.T) {
	command := regexp.MustCompile(`(?m)^ *(?:\$ |- run: )?(?:\S*/)?mqttcheck +([a-z]+(?: +(?:'[^']*'|"[^"]*"|[^\s#&>|;]\S*))*)`)
	word := regexp.MustCompile(`'[^']*'|"[^"]*"|\S+`)
	seen := 0
	for path, text := range pages(t) {
		for _, block := range fence.FindAllStringSubmatch(text, -1) {
			lines := regexp.MustCompile(`\\?\n +--`).ReplaceAllString(block[2], " --")
			for _, m := range command.FindAllStringSubmatch(lines, -1) {
				if block[1] == "text" || block[1] == "console" && !strings.HasPrefix(m[0], "$") {
					continue // output
				}
				seen++
				cmd, args, err := (&app{}).root().Find(word.FindAllString(m[1], -1))
				if err == nil {
					err = cmd.ParseFlags(args)
				}
				if err == nil {
					err = cmd.ValidateArgs(cmd.Flags().Args())
				}
				if err != nil {
					t.Errorf("%s: mqttcheck %s: %v", path, m[1], err)
				}
			}
		}
	}
	if seen < 30 {
		t.Errorf("only %d commands were found", seen)
	}
}

// anchorOf returns the fragment with which a link reaches a heading.
func anchorOf(title string) string {
	return strings.ReplaceAll(regexp.MustCompile(`[^\w -]`).ReplaceAllString(strings.ToLower(title), ""), " ", "-")
}

func TestLinksInTheDocsLeadSomewhere(t *testing.T) {
	all := pages(t)
	link, heading := regexp.MustCompile(`\]\(([^):#]*)(?:#([^)]*))?\)`), regexp.MustCompile(`(?m)^#+ (.*)`)
	for path, text := range all {
		for _, m := range link.FindAllStringSubmatch(fence.ReplaceAllString(text, ""), -1) {
			target := path
			if m[1] != "" {
				target = filepath.Join(filepath.Dir(path), m[1])
			}
			_, err := os.Stat(target)
			isTarget := func(h []string) bool { return anchorOf(h[1]) == m[2] }
			hasAnchor := m[2] == "" || strings.Contains(all[target], `<a name="`+m[2]+`">`) ||
				slices.ContainsFunc(heading.FindAllStringSubmatch(all[target], -1), isTarget)
			if err != nil || !hasAnchor {
				t.Errorf("%s: the link %s leads nowhere", path, m[0][1:])
			}
		}
	}
}

// The console blocks of a page are one session in a shell. Each line of output that the page
// shows has to be printed; "…" stands for any text.
func TestSessionsInTheDocsRun_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	for path, text := range pages(t) {
		var lines string
		for _, block := range fence.FindAllStringSubmatch(text, -1) {
			if block[1] == "console" {
				lines += "\n" + block[2]
			}
		}
		if lines == "" {
			continue
		}
		t.Run(strings.TrimPrefix(filepath.ToSlash(path), repository+"/"), func(t *testing.T) {
			t.Parallel()
			s := session{t: t, dir: t.TempDir(), addresses: map[string]string{}}
			for _, step := range strings.Split(lines, "\n$ ")[1:] {
				command, shown, _ := strings.Cut(step, "\n")
				s.expect(command, shown)
			}
		})
	}
}

// session runs the commands of a page.
type session struct {
	t         *testing.T
	dir       string
	addresses map[string]string // from those in the page to those of its brokers
	status    int               // of the last command
}

var address = regexp.MustCompile(`[\w.]+:\d{4,5}\b`)

func (s *session) expect(command, shown string) {
	var printed string
	if background, ok := strings.CutSuffix(command, " &"); ok {
		printed = s.serve(background)
	} else {
		printed = s.run(s.moved(command))
	}
	squeeze := func(text string) string { return strings.Join(strings.Fields(text), " ") }
	for line := range strings.Lines(s.moved(shown)) {
		if !regexp.MustCompile(strings.ReplaceAll(regexp.QuoteMeta(squeeze(line)), "…", ".*")).MatchString(squeeze(printed)) {
			s.t.Errorf("%s does not print\n%sbut\n%s", command, line, printed)
		}
	}
}

// moved replaces the addresses in a text. Nothing is sent to a broker that the page has not started.
func (s *session) moved(text string) string {
	return address.ReplaceAllStringFunc(text, func(written string) string {
		if s.addresses[written] == "" {
			s.t.Fatalf("the page has started no broker at %s", written)
		}
		return s.addresses[written]
	})
}

// serve starts a broker on a free port in place of that of the command, and returns its first line.
func (s *session) serve(command string) string {
	written := address.FindString(command)
	if written == "" {
		s.t.Fatalf("%s: only mqttcheck serve --listen HOST:PORT runs in the background", command)
	}
	words := strings.Fields(strings.Replace(command, written, "127.0.0.1:0", 1))
	cmd := exec.CommandContext(s.t.Context(), words[0], words[1:]...)
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { _ = cmd.Wait() }) // the end of the test has killed it
	line, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		s.t.Fatalf("%s: %v", command, err)
	}
	s.addresses[written] = address.FindString(line)
	return line
}

// run returns what a command prints. Finding a failure is the one way in which it may fail.
func (s *session) run(command string) string {
	cmd := exec.CommandContext(s.t.Context(), "sh", "-c", fmt.Sprintf("(exit %d); %s", s.status, command))
	cmd.Dir, cmd.Env = s.dir, append(os.Environ(), "COLUMNS=200")
	out, err := cmd.CombinedOutput()
	if s.status = cmd.ProcessState.ExitCode(); s.status != exitOK && s.status != exitFail {
		s.t.Fatalf("%s: %v\n%s", command, err, out)
	}
	return string(out)
}
