// The worker in which the members run, so that the page never waits for them. It is asked for one thing at a time. Its name is that of a bug that was
// injected into its machine, or nothing.
import { MemorySnapshots } from './memory-snapshots.js';

// Compiling what runs often gains nothing here, and it would be kept outside of the memory that is copied.
const interpreterOnlyOptions = ['traces', 'interp-entry', 'jit-call'].map(feature => `--no-jiterpreter-${feature}-enabled`);

const loadRuntime = async () => {
  try {
    return (await import(`./_framework/dotnet${name && '.'}${name}.js`)).dotnet;
  } catch {
    throw new Error(name ? `No machine with the injected bug "${name}" is here.` : 'The members cannot be loaded: is the whole folder of the lab there?');
  }
};

const lab = (async () => {
  const dotnet = await loadRuntime();
  const { getAssemblyExports, getConfig, localHeapViewU8 } = await dotnet.withRuntimeOptions(interpreterOnlyOptions).create();
  const { Program } = (await getAssemblyExports(getConfig().mainAssemblyName)).Ordo.Lab;
  let snapshots;
  const captureSnapshot = async at => {
    await new Promise(resolve => setTimeout(resolve)); // What the runtime has put off is done by then.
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
      if (snapshots.isDue(until)) { await captureSnapshot(until); }
      return recordedJson;
    },
    ReplayTo(at, faults) {
      snapshots.restore(at);
      Program.ReplayTo(at, faults);
    },
  };
})();

// Not by `onmessage`: where that is set, .NET takes the worker for one of its own.
addEventListener('message', async ({ data: [requestId, method, ...args] }) => {
  try {
    postMessage([requestId, await (await lab)[method](...args)]);
  } catch (error) {
    postMessage([requestId, null, error.message.split('\n')[0]]);
  }
});
