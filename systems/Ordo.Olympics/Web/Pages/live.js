// The way to the games: this page's own front-end, and another one when that is gone.

const requestTimeoutMs = 2500; // A front-end that lives answers every second.
const retryDelayMs = 200;

let servers = [location.host];

export const byId = id => document.getElementById(id);

export const element = (tag, attributes = {}, ...children) => {
  const node = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    node.setAttribute(name, value);
  }
  node.append(...children);
  return node;
};

// Sets a text only when it differs: what did not change is not read out again.
export const setText = (target, text) => {
  if (target.textContent !== text) {
    target.textContent = text;
  }
};

const waitBeforeRetry = () => new Promise(resolve => setTimeout(resolve, retryDelayMs));

const waitUntilVisible = () => new Promise(resolve => document.hidden ? document.addEventListener('visibilitychange', resolve, { once: true }) : resolve());

// Asks the front-end in use; null when it does not answer, and then the next one is in use.
export const request = async (path, options = {}) => {
  const [server, ...others] = servers;
  try {
    const response = await fetch(`http://${server}/${path}`, { signal: AbortSignal.timeout(requestTimeoutMs), ...options });
    if (response.status >= 500) {
      throw new Error(response.statusText); // It lives, but has nothing to show yet.
    }
    return response.headers.get('Content-Type')?.includes('json') ? await response.json() : {};
  } catch {
    servers = [...others, server];
    return null;
  }
};

// Shows what there is as soon as it changes, for as long as any front-end lives.
export const watch = async onUpdate => {
  let version = '-';
  let failureCount = 0;
  for (;;) {
    await waitUntilVisible();
    const response = await request(`watch/${version}`);
    if (response === null) {
      failureCount++;
      setText(byId('state'), failureCount >= servers.length ? 'No front-end answers. Trying again …' : 'Going on with another front-end …');
      byId('state').className = 'error';
      await waitBeforeRetry();
      continue;
    }
    failureCount = 0;
    byId('state').className = 'ok';
    setText(byId('state'), `live from ${servers[0]}`);
    if (response.version !== version) {
      version = response.version;
      const liveFrontEnds = response.status.servers.filter(server => server.tier === 'FrontEnd' && !server.isUnresponsive).map(server => server.address);
      servers = [servers[0], ...liveFrontEnds.filter(server => server !== servers[0])];
      onUpdate(response.status);
    }
  }
};
