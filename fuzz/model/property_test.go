package model

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/leanovate/gopter"
	"github.com/leanovate/gopter/gen"
	"github.com/leanovate/gopter/prop"

	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/specs/judge"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// properties have 500 cases each, or those of -cases.
func properties() *gopter.Properties {
	parameters := gopter.DefaultTestParametersWithSeed(int64(*seed))
	parameters.MinSuccessfulTests, parameters.MinSize, parameters.MaxSize = int(cmp.Or(*cases, 500)), 10, 80
	return gopter.NewProperties(parameters)
}

// Moves shrink by leaving some out: a smaller number is no simpler move.
var (
	someSeed  = gen.UInt64().WithShrinker(gopter.NoShrinker)
	someMoves = gen.SliceOf(someSeed)
)

// randomPolicy gives some policies a value by chance. Many at once leave little traffic.
func randomPolicy(seed uint64) (p core.Policy, chosen []string, err error) {
	r := rand.New(rand.NewPCG(seed, 0))
	oneIn := oneOf(r, 4, 16, 64)
	for _, info := range core.CurrentPolicies() {
		// A run does not begin where the access rules deny the tester's topics.
		if value := oneOf(r, info.Values...); r.IntN(oneIn) == 0 && info.Name != "topic-access" {
			chosen = append(chosen, info.Name+"="+value)
			if err := p.SetPolicy(info.Name, value); err != nil {
				return p, chosen, err
			}
		}
	}
	return p, chosen, nil
}

func TestTheJudgeAccusesNoPolicy_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	ps := properties()
	ps.Property("nothing is found on the reference", nothingIsFound(false))
	ps.Property("nor when connections are read late", nothingIsFound(true))
	ps.TestingRun(t)
}

func nothingIsFound(lagging bool) gopter.Prop {
	return prop.ForAll(func(seed uint64, moves []uint64) string {
		policy, chosen, err := randomPolicy(seed)
		if err != nil {
			return err.Error()
		}
		w := &world{lagging: lagging}
		if slices.Contains(chosen, "resumption=paced") { // each message takes its turn, also one that has expired
			w.lastWait = 30 * time.Minute
		}
		h, err := w.play(core.Config{Policy: policy}, moves)
		if err != nil {
			return err.Error()
		}
		if found := judge.Judge(h, worldProfile); len(found) > 0 {
			return fmt.Sprintf("%+v\nunder %v\n%s", found, chosen, describe(h))
		}
		return ""
	}, someSeed, someMoves)
}

// This test shows that the histories of the property above are rich enough
// to fail it, and that the judge then names a statement which the defect declares.
func TestTheJudgeFindsDefects_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	for _, name := range []string{
		"delivered-at-granted-qos", "unsubscribe-ignored", "suback-missing", "qos1-unacknowledged", "session-present-always",
		"session-present-never", "no-local-ignored", "dup-always", "will-after-disconnect", "qos1-forgotten", "user-properties-sorted",
		"identifiers-missing", "qos2-answered-by-puback", "unsubscribe-undone-by-resume",
	} {
		t.Run(name, func(t *testing.T) {
			defect, err := core.LookupDefect(name)
			if err != nil {
				t.Fatal(err)
			}
			r := rand.New(rand.NewPCG(1, 0))
			for range 2000 {
				moves := make([]uint64, 40)
				for i := range moves {
					moves[i] = r.Uint64()
				}
				h, err := live(core.Config{Defects: []string{name}}, moves)
				if err != nil {
					t.Fatal(err)
				}
				if slices.ContainsFunc(judge.Judge(h, worldProfile), func(v judge.Violation) bool {
					return !v.General && slices.Contains(defect.Breaks, v.Statement)
				}) {
					return
				}
			}
			t.Errorf("none of %v is found", defect.Breaks)
		})
	}
}

func TestTheJudgeSurvivesHostileHistories(t *testing.T) {
	t.Parallel()
	ps := properties()
	ps.Property("every violation has its marks and sentences", prop.ForAll(func(seed uint64, moves []uint64) string {
		h, err := live(core.Config{}, moves)
		if err != nil {
			return err.Error()
		}
		r := rand.New(rand.NewPCG(seed, 0))
		for range min(len(h.Steps), 1+r.IntN(12)) {
			spoil(r, h)
		}
		for _, v := range judge.Judge(h, worldProfile) {
			if len(v.Marks) == 0 || v.Expected == "" || v.Observed == "" || v.Marks[len(v.Marks)-1].Role == wire.RoleTrigger {
				return fmt.Sprintf("%+v", v)
			}
		}
		return ""
	}, someSeed, someMoves))
	ps.TestingRun(t)
}

// spoil moves, repeats, relabels or garbles one step.
func spoil(r *rand.Rand, h wire.History) {
	s, other := &h.Steps[r.IntN(len(h.Steps))], &h.Steps[r.IntN(len(h.Steps))]
	garbled := func(raw []byte) []byte {
		raw = slices.Clone(raw)
		if len(raw) > 0 {
			raw[r.IntN(len(raw))] ^= 1 << r.IntN(8)
		}
		return raw
	}
	switch r.IntN(6) {
	case 0:
		*s, *other = *other, *s
	case 1:
		*s = *other
	case 2:
		s.Conn = r.IntN(len(h.Conns)+2) - 1
	case 3:
		s.Kind = wire.StepKind(r.IntN(10))
	default:
		s.Bytes = garbled(s.Bytes)
		if raw := garbled(s.Packet.Raw); len(raw) > 0 {
			s.Packet.Packet, s.Packet.Err = wire.Parse(raw[0], wire.Body(raw), oneOf(r, wire.V311, wire.V5))
		}
	}
}
