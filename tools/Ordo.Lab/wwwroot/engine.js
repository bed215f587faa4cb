// The worker in which the members run, so that the page never waits for them. It is asked for one thing at a time. Its name is that of a defect that was
// planted in its machine, or nothing.
import { Past } from './past.js';

// Compiling what runs often gains nothing here, and it would be kept outside of the memory that is copied.
const interpreted = ['traces', 'interp-entry', 'jit-call'].map(what => `--no-jiterpreter-${what}-enabled`);

const machine = async () => {
  try {
    return (await import(`./_framework/dotnet${name && '.'}${name}.js`)).dotnet;
  } catch {
    throw new Error(name ? `No machine with the defect "${name}" is here.` : 'The members cannot be loaded: is the whole folder of the lab there?');
  }
};

const lab = (async () => {
  const dotnet = await machine();
  const { getAssemblyExports, getConfig, localHeapViewU8 } = await dotnet.withRuntimeOptions(interpreted).create();
  const { Program } = (await getAssemblyExports(getConfig().mainAssemblyName)).Ordo.Lab;
  let past;
  const keep = async at => {
    await new Promise(done => setTimeout(done)); // What the runtime has put off is done by then.
    past.keep(at);
  };
  return {
    ...Program,
    async Open(...world) {
      const build = Program.Open(...world);
      past = new Past(localHeapViewU8);
      await keep(0);
      return build;
    },
    async Run(until) {
      const seen = Program.Run(until);
      if (past.isDue(until)) { await keep(until); }
      return seen;
    },
    Return(at, faults) {
      past.restore(at);
      Program.Return(at, faults);
    },
  };
})();

// Not by `onmessage`: where that is set, .NET takes the worker for one of its own.
addEventListener('message', async ({ data: [number, call, ...values] }) => {
  try {
    postMessage([number, await (await lab)[call](...values)]);
  } catch (problem) {
    postMessage([number, null, problem.message.split('\n')[0]]);
  }
});
