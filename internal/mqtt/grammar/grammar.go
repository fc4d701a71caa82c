// Package grammar has the classes of input that a client can give a server: strings, numbers,
// properties, protocol violations and the ways in which a connection ends. The suite's families
// try each of them in turn, and the fuzzer combines them at random, so a new row reaches both.
//
// Ids are part of the ids of scenarios, which are permanent. The order of the rows decides what a
// seed of the fuzzer generates.
package grammar

// Statement is the key of a statement in each version that has it, without the prefix of the version.
type Statement struct{ V311, V5 string }

func both(key string) Statement { return Statement{key, key} }
