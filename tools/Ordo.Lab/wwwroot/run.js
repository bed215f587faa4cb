// A simulation that runs in a web worker. The seed, the number of members and the injected faults determine the run.
import { Recording } from './recording.js';

// Five simulated minutes. By then, the recording and the memory snapshots take about 300 MB.
export const maxDuration = 300e6;

const pendingRequests = new Map();
let lastRequestId = 0;
let worker;
let loadedBug;

// Loads the normal build, or one with an injected bug.
function ensureWorker(bug) {
  if (loadedBug === bug) {
    return;
  }
  worker?.terminate();
  loadedBug = bug;
  worker = new Worker('./worker.js', { type: 'module', name: bug });
  worker.onmessage = ({ data: [requestId, value, error] }) => {
    const { resolve, reject } = pendingRequests.get(requestId);
    pendingRequests.delete(requestId);
    error === undefined ? resolve(value) : reject(new Error(error));
  };
  worker.onerror = () => {
    pendingRequests.forEach(({ reject }) =>
      reject(
        new Error(
          'Could not load the simulator. Check that the lab folder is complete and that your browser is up to date.',
        ),
      ),
    );
    pendingRequests.clear();
  };
}

// Calls a method of the worker. Responses arrive in request order.
const callWorker = (method, ...args) =>
  new Promise((resolve, reject) => {
    pendingRequests.set(++lastRequestId, { resolve, reject });
    worker.postMessage([lastRequestId, method, ...args]);
  });

const formatFaults = faults => faults.map(({ at, spec }) => `${at} ${spec}`).join(',');

export class Run {
  recording = new Recording();

  // `faults` is a list of { at, spec } in time order. Each fault is injected when its time is reached.
  static async open({ seed, members, faults, bug }) {
    ensureWorker(bug);
    try {
      const build = await callWorker('Open', seed, members, formatFaults(faults));
      return Object.assign(new Run(), { seed, members, faults, bug, build });
    } catch (error) {
      loadedBug = undefined; // The next attempt starts a new worker.
      throw error;
    }
  }

  get isOver() {
    return Boolean(this.recording.violation) || this.recording.end >= maxDuration;
  }

  async runUntil(at) {
    this.recording.add(JSON.parse(await callWorker('Run', Math.min(at, maxDuration))));
  }

  // Injects a fault at a recorded time. This starts a new timeline and discards all later faults.
  async inject(spec, at) {
    this.faults = this.faults.filter(fault => fault.at < at);
    if (at < this.recording.end) {
      this.recording.truncateAfter(at - 1);
      await callWorker('ReplayTo', at, formatFaults(this.faults));
    }
    await callWorker('Inject', spec);
    this.faults.push({ at, spec });
    await this.runUntil(at + 1000);
  }

  // Returns the directions that are blocked at a time. `1-3` is the direction from member 1 to member 3.
  cutsAt(at) {
    const cuts = new Set();
    for (const { spec } of this.faults.filter(fault => fault.at < at)) {
      const [kind, one, other] = spec.split('-');
      if (kind === 'cut' || kind === 'mute') {
        cuts.add(`${one}-${other}`);
      }
      if (kind === 'cut') {
        cuts.add(`${other}-${one}`);
      }
      if (kind === 'silence') {
        for (let peer = 1; peer <= this.members; peer++) {
          if (peer !== Number(one)) {
            cuts.add(`${one}-${peer}`);
          }
        }
      }
      if (kind === 'join') {
        cuts.delete(`${one}-${other}`);
        cuts.delete(`${other}-${one}`);
      }
      if (kind === 'heal') {
        cuts.clear();
      }
    }
    return cuts;
  }
}
