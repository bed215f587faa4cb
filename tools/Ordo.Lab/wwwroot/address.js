// The address of a moment: #seed=7&members=5&do=kill-2@12.5,start-2@14&at=15.25&build=0.1.0. Times are seconds, to the millisecond.

const seconds = at => String(at / 1e6);
const time = text => Math.max(0, Math.round(Number(text) * 1e3) * 1e3) || 0;

export const readFaults = text => text.split(',').filter(Boolean).map(fault => {
  const [what, at] = fault.split('@');
  return { at: time(at), what };
}).sort((one, other) => one.at - other.at);

export function read(hash) {
  const values = new URLSearchParams(hash.slice(1));
  const faults = readFaults(values.get('do') ?? '');
  return {
    seed: Math.min(Number.MAX_SAFE_INTEGER, Math.abs(Math.trunc(Number(values.get('seed') ?? Math.random() * 1e6)))) || 0,
    members: Math.trunc(Number(values.get('members') ?? 5)) || 0,
    faults,
    at: time(values.get('at') ?? 0) || (faults.length && faults.at(-1).at + 1000),
    defect: (values.get('defect') ?? '').replace(/[^a-z-]/g, ''),
    build: values.get('build'),
  };
}

export function write({ seed, members, faults, at, defect, build }) {
  const done = faults.map(fault => `${fault.what}@${seconds(fault.at)}`).join(',');
  return `#seed=${seed}&members=${members}${done && `&do=${done}`}&at=${seconds(at)}${defect && `&defect=${defect}`}&build=${encodeURIComponent(build)}`;
}
