// Shared helpers. Requests go to the front end that served the page, and fail over to the others.

const requestTimeoutMs = 2500; // A live front end answers a long poll within one second.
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

// Sets the text only if it has changed, so that screen readers do not repeat it.
export const setText = (target, text) => {
  if (target.textContent !== text) {
    target.textContent = text;
  }
};

const waitBeforeRetry = () => new Promise(resolve => setTimeout(resolve, retryDelayMs));

const waitUntilVisible = () =>
  new Promise(resolve =>
    document.hidden ? document.addEventListener('visibilitychange', resolve, { once: true }) : resolve(),
  );

// Calls the current front end. On failure, returns null and switches to the next front end.
export const request = async (path, options = {}) => {
  const [server, ...others] = servers;
  try {
    const response = await fetch(`http://${server}/${path}`, {
      signal: AbortSignal.timeout(requestTimeoutMs),
      ...options,
    });
    if (response.status >= 500) {
      throw new Error(response.statusText); // Treat a server error like an unreachable server.
    }
    return response.headers.get('Content-Type')?.includes('json') ? await response.json() : {};
  } catch {
    servers = [...others, server];
    return null;
  }
};

// Long-polls the status while the page is visible, and calls onUpdate for each change.
export const watch = async onUpdate => {
  let version = '-';
  let failureCount = 0;
  for (;;) {
    await waitUntilVisible();
    const response = await request(`watch/${version}`);
    if (response === null) {
      failureCount++;
      setText(
        byId('state'),
        failureCount >= servers.length
          ? 'No front end is reachable. Trying again …'
          : 'Switching to another front end …',
      );
      byId('state').className = 'error';
      await waitBeforeRetry();
      continue;
    }
    failureCount = 0;
    byId('state').className = 'ok';
    setText(byId('state'), `live from ${servers[0]}`);
    if (response.version !== version) {
      version = response.version;
      const liveFrontEnds = response.status.servers
        .filter(server => server.tier === 'FrontEnd' && !server.isUnresponsive)
        .map(server => server.address);
      servers = [servers[0], ...liveFrontEnds.filter(server => server !== servers[0])];
      onUpdate(response.status);
    }
  }
};
