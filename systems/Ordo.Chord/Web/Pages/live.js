// The ring as it changes: asked for twice a second, also after the connection was lost.

const everyMs = 500;
const timeoutMs = 5000;

const ask = async () => {
  try {
    const answer = await fetch('api/ring', { signal: AbortSignal.timeout(timeoutMs) });
    return answer.ok ? await answer.text() : null;
  } catch {
    return null;
  }
};

// onRing takes each new picture, onState whether the node answers.
export const watch = (onRing, onState) => {
  let seen = null;
  const look = async () => {
    try {
      const ring = await ask();
      onState(ring !== null);
      if (ring !== null && ring !== seen) {
        seen = ring;
        onRing(JSON.parse(ring));
      }
    } finally {
      setTimeout(look, everyMs);
    }
  };
  look();
};
