// The recording of a run up to `end`, in simulated microseconds. Rewinding reads it without running the members again.

const firstAfter = (list, at, timeOf) => {
  let [low, high] = [0, list.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (timeOf(list[middle]) > at) {
      high = middle;
    } else {
      low = middle + 1;
    }
  }
  return low;
};

const maxMessageDelay = 2e6; // The longest delay on a degraded network.

export class Recording {
  frames = [];
  messages = [];
  responses = [];
  events = [];
  violation = null;

  get end() {
    return this.frames.at(-1)?.at ?? 0;
  }

  add({ frames, messages, responses, violation }) {
    for (const frame of frames) {
      this.#recordStatusChanges(this.frames.at(-1), frame);
      this.frames.push(frame);
    }
    for (const [from, to, kind, at, arrivesAt] of messages) {
      this.messages.push({ from, to, kind, at, arrivesAt });
    }
    for (const [at, member, text] of responses) {
      this.responses.push({ at, text: `${text} (member ${member})` });
    }
    this.violation = violation ?? null;
  }

  // Discards everything after a time, where a new timeline begins.
  truncateAfter(at) {
    for (const name of ['frames', 'messages', 'responses', 'events']) {
      this[name].length = firstAfter(this[name], at, entry => entry.at);
    }
    this.violation = null;
  }

  frameAt(at) {
    return this.frames[Math.max(0, firstAfter(this.frames, at, frame => frame.at) - 1)];
  }

  inFlightAt(at) {
    const until = firstAfter(this.messages, at, message => message.at);
    const from = firstAfter(this.messages, at - maxMessageDelay, message => message.at);
    return this.messages.slice(from, until).filter(message => (message.arrivesAt || message.at + 8000) > at);
  }

  // Returns the messages that were in flight during a time range.
  messagesBetween(from, until) {
    return this.messages
      .slice(
        firstAfter(this.messages, from - maxMessageDelay, message => message.at),
        firstAfter(this.messages, until, message => message.at),
      )
      .filter(message => (message.arrivesAt || message.at) > from);
  }

  // Returns the consecutive time spans in which a member had the same status.
  statusSpans(member, from, until) {
    const spans = [];
    const first = Math.max(0, firstAfter(this.frames, from, frame => frame.at) - 1);
    for (const frame of this.frames.slice(
      first,
      firstAfter(this.frames, until, entry => entry.at),
    )) {
      const { status } = frame.members[member - 1];
      const at = Math.max(from, frame.at);
      if (spans.at(-1)?.status !== status) {
        if (spans.length) {
          spans.at(-1).end = at;
        }
        spans.push({ status, start: spans.length ? at : from, end: until });
      }
    }
    return spans;
  }

  latestEntries(name, at, count) {
    const until = firstAfter(this[name], at, line => line.at);
    return this[name].slice(Math.max(0, until - count), until).reverse();
  }

  // Returns the next time at which a message is sent or received, or undefined if none has been recorded yet.
  nextEvent(at) {
    const times = this.messages
      .slice(firstAfter(this.messages, at - maxMessageDelay, message => message.at))
      .flatMap(message => [message.at, message.arrivesAt]);
    const next = Math.min(...times.filter(time => time > at + 500));
    return next <= this.end ? next : undefined;
  }

  #recordStatusChanges(previousFrame, frame) {
    frame.members.forEach((member, index) => {
      const previous = previousFrame?.members[index];
      const number = index + 1;
      if (previous && previous.status === member.status && previous.term === member.term) {
        return;
      }
      const text =
        {
          leader: `${number} leads in term ${member.term}`,
          candidate: `${number} asks for votes`,
          down:
            member.disk === 'lied'
              ? `${number} is down: its disk has lost what it had acknowledged`
              : `${number} is down`,
          frozen: `${number} is frozen`,
          starting: `${number} starts`,
        }[member.status] ??
        (previous && previous.status !== 'follower' ? `${number} follows in term ${member.term}` : undefined);
      if (text && !(previous && previous.status === member.status && member.status === 'candidate')) {
        this.events.push({ at: frame.at, text });
      }
    });
  }
}
