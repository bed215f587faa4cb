// The world in its worker, and all that says what happens in it: a seed, a number of members, and the faults that were injected.
import { Recording } from './recording.js';

export const maxDuration = 300e6; // Five minutes of a world: what was seen of it, and the copies of its past, take some 300 MB by then.

const pendingRequests = new Map();
let lastRequestId = 0;
let worker;
let loadedBug;

// Takes the product's machine, or one with an injected bug.
function ensureWorker(bug) {
  if (loadedBug === bug) { return; }
  worker?.terminate();
  loadedBug = bug;
  worker = new Worker('./worker.js', { type: 'module', name: bug });
  worker.onmessage = ({ data: [requestId, value, error] }) => {
    const { resolve, reject } = pendingRequests.get(requestId);
    pendingRequests.delete(requestId);
    error === undefined ? resolve(value) : reject(new Error(error));
  };
  worker.onerror = () => {
    pendingRequests.forEach(({ reject }) => reject(new Error('The members cannot be loaded: is the whole folder of the lab there, and is your browser of this year or the last?')));
    pendingRequests.clear();
  };
}

// Asks the worker; its answers come in the order of the questions.
const callWorker = (method, ...args) => new Promise((resolve, reject) => {
  pendingRequests.set(++lastRequestId, { resolve, reject });
  worker.postMessage([lastRequestId, method, ...args]);
});

const formatFaults = faults => faults.map(({ at, spec }) => `${at} ${spec}`).join(',');

export class Run {
  recording = new Recording();

  // `faults` are { at, spec }, in the order of time; those still to come happen when their time does.
  static async open({ seed, members, faults, bug }) {
    ensureWorker(bug);
    try {
      const build = await callWorker('Open', seed, members, formatFaults(faults));
      return Object.assign(new Run(), { seed, members, faults, bug, build });
    } catch (error) {
      loadedBug = undefined; // Whoever tries again gets it anew.
      throw error;
    }
  }

  get isOver() { return Boolean(this.recording.violation) || this.recording.end >= maxDuration; }

  async runUntil(at) { this.recording.add(JSON.parse(await callWorker('Run', Math.min(at, maxDuration)))); }

  // Injects a fault at an instant that was seen. That begins another story: nothing happens any more that was still to come.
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

  // The ways on which everything is lost at an instant: `1-3` from member 1 to member 3.
  cutsAt(at) {
    const cuts = new Set();
    for (const { spec } of this.faults.filter(fault => fault.at < at)) {
      const [kind, one, other] = spec.split('-');
      if (kind === 'cut' || kind === 'mute') { cuts.add(`${one}-${other}`); }
      if (kind === 'cut') { cuts.add(`${other}-${one}`); }
      if (kind === 'silence') {
        for (let peer = 1; peer <= this.members; peer++) {
          if (peer !== Number(one)) { cuts.add(`${one}-${peer}`); }
        }
      }
      if (kind === 'join') {
        cuts.delete(`${one}-${other}`);
        cuts.delete(`${other}-${one}`);
      }
      if (kind === 'heal') { cuts.clear(); }
    }
    return cuts;
  }
}
