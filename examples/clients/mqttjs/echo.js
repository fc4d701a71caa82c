// An echo client for MQTT.js: it republishes each message on in/X to out/X.
// Usage: node echo.js URL VERSION KEEPALIVE
const mqtt = require("mqtt");

const [url, version, keepalive] = process.argv.slice(2);
// The will, the login and this filter are not part of the echo. They let mqttcheck validate more kinds of packets.
const longFilter = "extra/" + "x".repeat(130) + "/+";
const client = mqtt.connect(url, {
  clientId: "echo",
  clean: false,
  will: { topic: "status/echo", payload: "offline", qos: 1 },
  username: "example-user",
  password: "example-password",
  keepalive: Number(keepalive),
  reconnectPeriod: 100,
  resubscribe: false, // otherwise subscribe() sends nothing for a filter that it has sent before
  ...(version === "5" ? { protocolVersion: 5, properties: { sessionExpiryInterval: 3600 } } : { protocolVersion: 4 }),
});

const report = (error) => error && console.error(error.message);
client.on("error", report);
client.on("connect", () => {
  client.subscribe("in/#", { qos: 2 }, report);
  client.subscribe(longFilter, report);
  client.unsubscribe(longFilter, report);
});
client.on("message", (topic, payload, { qos, retain }) => {
  if (!topic.startsWith("in/")) return;
  try {
    client.publish("out/" + topic.slice(3), payload, { qos, retain }, report);
  } catch (error) {
    report(error);
  }
});
