// The world in its worker, and all that says what happens in it: a seed, a number of members, and the faults that were injected.
import { Record } from './record.js';

export const longest = 300e6; // Five minutes of a world: what was seen of it, and the copies of its past, take some 300 MB by then.

const waiting = new Map();
let asked = 0;
let engine;
let machine;

// Takes the product's machine, or one with a defect that was planted.
function take(defect) {
  if (machine === defect) { return; }
  engine?.terminate();
  machine = defect;
  engine = new Worker('./engine.js', { type: 'module', name: defect });
  engine.onmessage = ({ data: [number, value, problem] }) => {
    const { done, failed } = waiting.get(number);
    waiting.delete(number);
    problem === undefined ? done(value) : failed(new Error(problem));
  };
  engine.onerror = () => {
    waiting.forEach(({ failed }) => failed(new Error('The members cannot be loaded: is the whole folder of the lab there, and is your browser of this year or the last?')));
    waiting.clear();
  };
}

// Asks the worker; its answers come in the order of the questions.
const ask = (name, ...values) => new Promise((done, failed) => {
  waiting.set(++asked, { done, failed });
  engine.postMessage([asked, name, ...values]);
});

const text = faults => faults.map(({ at, what }) => `${at} ${what}`).join(',');

export class Run {
  record = new Record();

  // `faults` are { at, what }, in the order of time; those still to come happen when their time does.
  static async open({ seed, members, faults, defect }) {
    take(defect);
    try {
      const build = await ask('Open', seed, members, text(faults));
      return Object.assign(new Run(), { seed, members, faults, defect, build });
    } catch (problem) {
      machine = undefined; // Whoever tries again gets it anew.
      throw problem;
    }
  }

  get isOver() { return Boolean(this.record.broken) || this.record.end >= longest; }

  async to(at) { this.record.add(JSON.parse(await ask('Run', Math.min(at, longest)))); }

  // Injects a fault at an instant that was seen. That begins another story: nothing happens any more that was still to come.
  async inject(what, at) {
    this.faults = this.faults.filter(fault => fault.at < at);
    if (at < this.record.end) {
      this.record.cut(at - 1);
      await ask('Return', at, text(this.faults));
    }
    await ask('Inject', what);
    this.faults.push({ at, what });
    await this.to(at + 1000);
  }

  // The ways on which everything is lost at an instant: `1-3` from member 1 to member 3.
  cutsAt(at) {
    const cuts = new Set();
    for (const { what } of this.faults.filter(fault => fault.at < at)) {
      const [verb, one, other] = what.split('-');
      if (verb === 'cut' || verb === 'mute') { cuts.add(`${one}-${other}`); }
      if (verb === 'cut') { cuts.add(`${other}-${one}`); }
      if (verb === 'silence') {
        for (let peer = 1; peer <= this.members; peer++) {
          if (peer !== Number(one)) { cuts.add(`${one}-${peer}`); }
        }
      }
      if (verb === 'join') {
        cuts.delete(`${one}-${other}`);
        cuts.delete(`${other}-${one}`);
      }
      if (verb === 'heal') { cuts.clear(); }
    }
    return cuts;
  }
}
