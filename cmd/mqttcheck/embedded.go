package main

import (
	"fmt"
	"os"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/mqttcheck/mqttcheck/internal/cli/settings"
)

// embeddedName is how all output names the embedded broker.
const embeddedName = "the embedded reference broker"

// vetEmbedded keeps a command from testing the embedded broker when the settings are meant for
// another one: it would pass in that broker's place. url is the address from any source.
func (a *app) vetEmbedded(cmd *cobra.Command, url string) error {
	changed := cmd.Flags().Changed
	hasEmbedded := cmd.Flags().Lookup("defect") != nil
	if !hasEmbedded || url != "" || slices.ContainsFunc([]string{"host", "port", "node", "defect", "policy"}, changed) {
		return nil
	}
	if sign := a.signOfAnotherBroker(cmd); sign != "" {
		return exitf(exitUsage, "the broker has no address, but %s: give its URL, or remove that setting to test %s", sign, embeddedName)
	}
	if _, err := os.Stat(defaultTargetFile); err == nil {
		fmt.Fprintf(a.stderr, "mqttcheck: testing %s; to use %[2]s, add --config %[2]s\n", embeddedName, defaultTargetFile)
	}
	return nil
}

// signOfAnotherBroker describes a setting that is of no use to the embedded broker, or returns "".
func (a *app) signOfAnotherBroker(cmd *cobra.Command) string {
	mayBeEmpty := []string{
		settings.Variable(cmd.Name(), settings.URL), settings.Variable(settings.ConfigFlag), settings.Variable(settings.URL),
	}
	for _, name := range mayBeEmpty {
		if value, set := os.LookupEnv(name); set && value == "" {
			return name + " is set and empty"
		}
	}
	for _, name := range []string{"username", "password", "password-file"} {
		if cmd.Flags().Changed(name) {
			return "--" + name + " is given"
		}
	}
	if a.targetFile != nil {
		return "--config names a target file without url"
	}
	if host := settings.Variable("host"); os.Getenv(host) != "" {
		return host + " is set, which mqttcheck does not read"
	}
	// Kubernetes and Docker set this variable to a URL for a service called mqttcheck.
	port := settings.Variable("port")
	if _, err := strconv.Atoi(os.Getenv(port)); err == nil {
		return port + " is set, which mqttcheck does not read"
	}
	return ""
}
