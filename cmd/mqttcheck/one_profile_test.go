package main

import (
	"go/ast"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	fuzzing "github.com/mqttcheck/mqttcheck/fuzz/campaign"
	"github.com/mqttcheck/mqttcheck/fuzz/finding"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/testkit/virtual"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// Other code may name the type only in the signature of a function.
func TestOneFunctionBuildsTheProfileOfTheJudge(t *testing.T) {
	var builders []string
	eachFile(t, func(dir, path string, file *ast.File) {
		judge := strings.TrimPrefix(nameOf(file, module+"specs/judge"), module+"specs/")
		ast.Inspect(file, func(n ast.Node) bool {
			if sel, ok := n.(*ast.SelectorExpr); ok && sel.Sel.Name == "Profile" {
				if x, ok := sel.X.(*ast.Ident); ok && x.Name == judge {
					builders = append(builders, dir+"/"+filepath.Base(path))
				}
			}
			_, signature := n.(*ast.FuncType)
			return !signature
		})
	})
	if want := []string{"internal/verdict/profile/profile.go"}; !slices.Equal(builders, want) {
		t.Errorf("a judge.Profile is built in %q, want only %q", builders, want)
	}
}

// The judge demands a retained message that no subscription has got only of a store that is known to have room.
func TestReplayJudgesByTheMeasuredProfile(t *testing.T) {
	t.Parallel()
	steps, err := script.Parse(strings.NewReader(`A open 3.1.1
A > 10 0d 0004 "MQTT" 04 02 0000 0001 "a"
A > 33 08 0003 "a/t" 0001 "m"
pause 3s
A > 82 08 0002 0003 "a/t" 01
A fence
`))
	if err != nil {
		t.Fatal(err)
	}
	file := finding.File{Oracle: "model", Key: "retained-missing", Prefix: "a", Script: steps}
	virtual.Test(t, func(t *testing.T, n network.Network) {
		for room, fails := range map[string]bool{"0": true, "16": false} {
			broker := brokertest.Reference(brokertest.On(t, n), reference.Options{
				Defects: []string{"retained-at-qos-1-not-sent"}, Policies: map[string]string{"retained-topics": room},
			})
			target := probe.Target{URL: broker.URL()}
			network.Set(&target, n)
			measured, err := new(app).measureForReplay(t.Context(), replayFlags{timeout: time.Second}, target, nil)
			if err != nil {
				t.Fatal(err)
			}

			got, err := fuzzing.Replay(t.Context(), file, fuzzing.ReplayOptions{Address: target.Address(), Measured: measured, Times: 1})

			if err != nil || got.Happened != fails || got.Other {
				t.Errorf("retained-topics=%s: %+v, %v", room, got, err)
			}
		}
	})
}
