// Calls a member with @grpc/grpc-js: node interop_client.js <file descriptor in Base64>….
// The input and output formats are the same as in interop_client.py.
'use strict';
const readline = require('readline');
const grpc = require('@grpc/grpc-js');
const loader = require('@grpc/proto-loader');
const descriptor = require('protobufjs/ext/descriptor');

const files = process.argv.slice(2).map(file => descriptor.FileDescriptorProto.decode(Buffer.from(file, 'base64')));
const descriptorSet = descriptor.FileDescriptorSet.toObject(descriptor.FileDescriptorSet.create({ file: files }));
const packages = grpc.loadPackageDefinition(
  loader.loadFileDescriptorSetFromObject(descriptorSet, { keepCase: true, longs: String }),
);
const stubs = new Map();

function getStub(address, service, compress) {
  const Service = service.split('.').reduce((scope, part) => scope[part], packages);
  const key = `${address} ${service} ${compress}`;
  const options = compress ? { 'grpc.default_compression_algorithm': 2 } : {};
  stubs.set(key, stubs.get(key) ?? new Service(address, grpc.credentials.createInsecure(), options));
  return stubs.get(key);
}

function call({ address, method, kind, messages, timeout, compress }) {
  const [service, name] = method.split('/');
  const options = { deadline: Date.now() + timeout * 1000 };
  const metadata = new grpc.Metadata();
  const stub = getStub(address, service, compress);
  return new Promise(resolve => {
    const replies = [];
    const rpc =
      kind === 'stream_stream'
        ? stub[name](metadata, options)
        : stub[name](messages[0], metadata, options, (error, reply) => error ?? replies.push(reply));
    if (kind === 'stream_stream') {
      rpc.on('data', reply => replies.push(reply));
      messages.forEach(message => rpc.write(message));
      rpc.end();
    }
    rpc.on('error', () => {}); // The status event also reports the error.
    rpc.on('status', ({ code, details, metadata: trailers }) =>
      setImmediate(() =>
        resolve({ code, detail: details, errorCode: trailers.get('ordo-error-code')[0] ?? '', replies }),
      ),
    );
  });
}

(async () => {
  for await (const line of readline.createInterface({ input: process.stdin })) {
    console.log(JSON.stringify(await call(JSON.parse(line))));
  }
})();
