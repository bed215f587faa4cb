// Runs a program under OpenTelemetry's HTTP instrumentation. Load this file with `node --require`.
const assert = require('node:assert');
const { subscribe } = require('node:diagnostics_channel');
const { HttpInstrumentation } = require('@opentelemetry/instrumentation-http');
const { NodeTracerProvider } = require('@opentelemetry/sdk-trace-node');

new NodeTracerProvider().register();
new HttpInstrumentation().enable();

// An exception in a subscriber ends the process, so no test can pass with a request that was not traced.
subscribe('http.client.request.start', ({ request }) => {
  assert.ok(request.hasHeader('traceparent'), `OpenTelemetry did not trace the request for ${request.path}.`);
});
