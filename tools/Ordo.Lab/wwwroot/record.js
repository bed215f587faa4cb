// What was seen of a run so far, up to `end`, in microseconds of its world. Looking back reads here; the members are not asked again.

const firstAfter = (list, at, timeOf) => {
  let [low, high] = [0, list.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (timeOf(list[middle]) > at) { high = middle; } else { low = middle + 1; }
  }
  return low;
};

const longestWay = 2e6; // Of a message, in a storm.

export class Record {
  frames = [];
  messages = [];
  answers = [];
  story = [];
  broken = null;

  get end() { return this.frames.at(-1)?.at ?? 0; }

  add({ frames, messages, answers, broken }) {
    for (const frame of frames) {
      this.#tell(this.frames.at(-1), frame);
      this.frames.push(frame);
    }
    for (const [from, to, kind, at, arrives] of messages) { this.messages.push({ from, to, kind, at, arrives }); }
    for (const [at, member, text] of answers) { this.answers.push({ at, text: `${text} (member ${member})` }); }
    this.broken = broken ?? null;
  }

  // Forgets what came after an instant: another story begins there.
  cut(at) {
    for (const name of ['frames', 'messages', 'answers', 'story']) {
      this[name].length = firstAfter(this[name], at, entry => entry.at);
    }
    this.broken = null;
  }

  frameAt(at) { return this.frames[Math.max(0, firstAfter(this.frames, at, frame => frame.at) - 1)]; }

  underWay(at) {
    const until = firstAfter(this.messages, at, message => message.at);
    const from = firstAfter(this.messages, at - longestWay, message => message.at);
    return this.messages.slice(from, until).filter(message => (message.arrives || message.at + 8000) > at);
  }

  // The messages that were under way at some time between two instants.
  between(from, until) {
    return this.messages.slice(firstAfter(this.messages, from - longestWay, message => message.at), firstAfter(this.messages, until, message => message.at))
      .filter(message => (message.arrives || message.at) > from);
  }

  // What a member was, one span after the other.
  lives(member, from, until) {
    const spans = [];
    const first = Math.max(0, firstAfter(this.frames, from, frame => frame.at) - 1);
    for (const frame of this.frames.slice(first, firstAfter(this.frames, until, entry => entry.at))) {
      const { is } = frame.members[member - 1];
      const at = Math.max(from, frame.at);
      if (spans.at(-1)?.is !== is) {
        if (spans.length) { spans.at(-1).end = at; }
        spans.push({ is, start: spans.length ? at : from, end: until });
      }
    }
    return spans;
  }

  lines(name, at, count) {
    const until = firstAfter(this[name], at, line => line.at);
    return this[name].slice(Math.max(0, until - count), until).reverse();
  }

  // The next instant at which a message leaves or arrives; nothing when it is not known yet.
  nextEvent(at) {
    const times = this.messages.slice(firstAfter(this.messages, at - longestWay, message => message.at)).flatMap(message => [message.at, message.arrives]);
    const next = Math.min(...times.filter(time => time > at + 500));
    return next <= this.end ? next : undefined;
  }

  #tell(before, frame) {
    frame.members.forEach((member, place) => {
      const was = before?.members[place];
      const number = place + 1;
      if (was && was.is === member.is && was.term === member.term) { return; }
      const text = {
        leader: `${number} leads in term ${member.term}`, candidate: `${number} asks for votes`, down: member.disk === 'lied' ? `${number} is down: its disk has lost what it had acknowledged` : `${number} is down`,
        frozen: `${number} is frozen`, starting: `${number} starts`,
      }[member.is] ?? (was && was.is !== 'follower' ? `${number} follows in term ${member.term}` : undefined);
      if (text && !(was && was.is === member.is && member.is === 'candidate')) { this.story.push({ at: frame.at, text }); }
    });
  }
}
