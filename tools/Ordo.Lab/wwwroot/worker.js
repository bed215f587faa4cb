// The web worker that runs the simulation, so that the page stays responsive. It handles one request at a time.
// The worker's name is the name of the injected bug, or empty for the normal build.
import { MemorySnapshots } from './memory-snapshots.js';

// JIT compilation gains nothing here, and its output would live outside the memory that snapshots copy.
const interpreterOnlyOptions = ['traces', 'interp-entry', 'jit-call'].map(
  feature => `--no-jiterpreter-${feature}-enabled`,
);

const loadRuntime = async () => {
  try {
    return (await import(`./_framework/dotnet${name && '.'}${name}.js`)).dotnet;
  } catch {
    throw new Error(
      name
        ? `The build with the injected bug "${name}" was not found.`
        : 'Could not load the simulator. Check that the lab folder is complete.',
    );
  }
};

const lab = (async () => {
  const dotnet = await loadRuntime();
  const { getAssemblyExports, getConfig, localHeapViewU8 } = await dotnet
    .withRuntimeOptions(interpreterOnlyOptions)
    .create();
  const { Program } = (await getAssemblyExports(getConfig().mainAssemblyName)).Ordo.Lab;
  let snapshots;
  const captureSnapshot = async at => {
    await new Promise(resolve => setTimeout(resolve)); // Let the runtime finish its deferred work.
    snapshots.capture(at);
  };
  return {
    ...Program,
    async Open(...args) {
      const build = Program.Open(...args);
      snapshots = new MemorySnapshots(localHeapViewU8);
      await captureSnapshot(0);
      return build;
    },
    async Run(until) {
      const recordedJson = Program.Run(until);
      if (snapshots.isDue(until)) {
        await captureSnapshot(until);
      }
      return recordedJson;
    },
    ReplayTo(at, faults) {
      snapshots.restore(at);
      Program.ReplayTo(at, faults);
    },
  };
})();

// Do not use `onmessage`. If it is set, .NET treats this worker as one of its own threads.
addEventListener('message', async ({ data: [requestId, method, ...args] }) => {
  try {
    postMessage([requestId, await (await lab)[method](...args)]);
  } catch (error) {
    postMessage([requestId, null, error.message.split('\n')[0]]);
  }
});
