package embedded

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"os"
	"runtime"
	"strconv"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/engine/testserver"
	"github.com/mqttcheck/mqttcheck/reference/client"
	"github.com/mqttcheck/mqttcheck/reference/packet"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// echoArg makes the running executable the reference client, so that it is started as any other program is.
const echoArg = "__mqttcheck_echo"

func init() {
	if len(os.Args) == 6 && os.Args[1] == echoArg {
		fmt.Fprintln(os.Stderr, echo(os.Args[2], os.Args[3], os.Args[4], os.Args[5]))
		os.Exit(1)
	}
}

// echo runs the reference client until the process is ended.
func echo(settings, url, version, keepAlive string) error {
	c := client.Config{URL: url, Version: packet.V311, CAFile: os.Getenv("SSL_CERT_FILE")}
	if version == "5" {
		c.Version = packet.V5
	}
	seconds, err := strconv.ParseUint(keepAlive, 10, 16)
	if err != nil {
		return err
	}
	c.KeepAlive = uint16(seconds)
	data, err := base64.RawURLEncoding.DecodeString(settings)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(data, &[]any{&c.Defects, &c.Policies}); err != nil {
		return err
	}
	return client.Run(context.Background(), c)
}

// UseClient points the configuration at the reference client. On a test's network that is a goroutine.
func UseClient(c *runner.ClientConfig, defects []string, policies map[string]string) error {
	config := client.Config{Defects: defects, Policies: policies}
	if err := config.Validate(); err != nil {
		return err
	}
	self, err := os.Executable()
	if err != nil {
		return fmt.Errorf("cannot find this program to start the reference client: %w", err)
	}
	settings, err := json.Marshal([]any{defects, policies})
	if err != nil {
		return err
	}
	c.Start = strings.Join([]string{quoted(self), echoArg, base64.RawURLEncoding.EncodeToString(settings),
		"{url} {version} {keepalive}"}, " ")
	c.Origin.Embedded = true
	if n := network.Of(c); n != network.System {
		network.Set(&config, n)
		*testserver.StarterIn(c) = func(l testserver.Launch) testserver.Program { return startGoroutine(config, l) }
	}
	return nil
}

func quoted(path string) string {
	if runtime.GOOS == "windows" {
		return `"` + path + `"`
	}
	return "'" + strings.ReplaceAll(path, "'", `'\''`) + "'"
}

// goroutine is the reference client as a testserver.Program.
type goroutine struct {
	cancel context.CancelFunc
	exited chan struct{}
	err    error
}

func startGoroutine(c client.Config, l testserver.Launch) *goroutine {
	c.URL, c.Version, c.KeepAlive, c.CAFile = l.URL, packet.Version(l.Version), l.KeepAlive, l.CAFile
	ctx, cancel := context.WithCancel(context.Background())
	g := &goroutine{cancel: cancel, exited: make(chan struct{})}
	go func() {
		defer close(g.exited)
		g.err = client.Run(ctx, c)
	}()
	return g
}

func (g *goroutine) Exited() <-chan struct{} { return g.exited }
func (g *goroutine) Status() string          { return fmt.Sprint(g.err) }
func (g *goroutine) ExitCode() int           { return 1 }
func (g *goroutine) Crashed() bool           { return false }
func (g *goroutine) Output() string          { return "" }

func (g *goroutine) Stop() {
	g.cancel()
	<-g.exited
}
