// Parses and formats the URL fragment that identifies a moment. Times are in seconds, with millisecond precision.
// Example: #seed=7&members=5&do=kill-2@12.5,start-2@14&at=15.25&build=1.0.0

const formatSeconds = at => String(at / 1e6);
const parseSeconds = text => Math.max(0, Math.round(Number(text) * 1e3) * 1e3) || 0;

export const parseFaults = text =>
  text
    .split(',')
    .filter(Boolean)
    .map(fault => {
      const [spec, at] = fault.split('@');
      return { at: parseSeconds(at), spec };
    })
    .sort((a, b) => a.at - b.at);

export function parse(hash) {
  const values = new URLSearchParams(hash.slice(1));
  const faults = parseFaults(values.get('do') ?? '');
  return {
    seed:
      Math.min(Number.MAX_SAFE_INTEGER, Math.abs(Math.trunc(Number(values.get('seed') ?? Math.random() * 1e6)))) || 0,
    members: Math.trunc(Number(values.get('members') ?? 5)) || 0,
    faults,
    at: parseSeconds(values.get('at') ?? 0) || (faults.length && faults.at(-1).at + 1000),
    bug: (values.get('bug') ?? '').replace(/[^a-z-]/g, ''),
    build: values.get('build'),
  };
}

export function format({ seed, members, faults, at, bug, build }) {
  const faultList = faults.map(fault => `${fault.spec}@${formatSeconds(fault.at)}`).join(',');
  return `#seed=${seed}&members=${members}${faultList && `&do=${faultList}`}&at=${formatSeconds(at)}${bug && `&bug=${bug}`}&build=${encodeURIComponent(build)}`;
}
