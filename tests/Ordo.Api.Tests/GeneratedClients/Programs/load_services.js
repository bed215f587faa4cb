// Loads the protos with @grpc/grpc-js, and prints the name of each service. Arguments: PROTO_ROOT FILE...
const assert = require("node:assert");
const grpc = require("@grpc/grpc-js");
const loader = require("@grpc/proto-loader");

const [root, ...files] = process.argv.slice(2);
const api = grpc.loadPackageDefinition(loader.loadSync(files, { includeDirs: [root] })).ordo.v1;
for (const [name, Stub] of Object.entries(api).filter(([, type]) => type.service)) {
  // A stub has each rpc under two names, so an rpc named Close would replace close().
  for (const [rpc, { originalName }] of Object.entries(Stub.service)) {
    for (const method of [rpc, originalName]) {
      assert(!(method in grpc.Client.prototype), `${name}.${rpc} hides Client.${method}.`);
    }
  }

  new Stub("127.0.0.1:1", grpc.credentials.createInsecure()).close();
  console.log(`ordo.v1.${name}`);
}
