// This module keeps node_modules, which has Go files too, out of ./... of the product.
module github.com/mqttcheck/mqttcheck/test/browser

go 1.25.0
