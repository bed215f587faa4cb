// Sends the requests of the pages, and asks for a token when the cluster requires one. The token is kept until the tab
// is closed. All addresses are relative, so that the pages also work below a path of a reverse proxy.

const tokenForm = document.getElementById('token');

export const needsToken = () => !tokenForm.hidden;

export const request = async (url, { type = 'application/json', signal } = {}) => {
  const token = sessionStorage.getItem('token');
  const headers = { Accept: type, ...(token && { Authorization: `Bearer ${token}` }) };
  const response = await fetch(url, { headers, signal });
  if (response.status === 401) {
    tokenForm.hidden = false;
  }
  return response;
};

/** An error response of the member, as opposed to a request that got no response. */
export class ApiError extends Error {}

/** Returns the JSON of a response, or throws an ApiError with a message for the user. */
export const getJson = async (url, options) => {
  const response = await request(url, options);
  if (response.status === 401) {
    throw new ApiError(sessionStorage.getItem('token') ? 'The token is not valid.' : 'This cluster requires a token.');
  }
  const json = await response.json();
  if (!response.ok) {
    throw new ApiError(json.detail);
  }
  return json;
};

/** Calls a function each time the user has entered a token. */
export const onTokenEntered = listener => tokenForm.addEventListener('submit', listener);

onTokenEntered(event => {
  event.preventDefault();
  sessionStorage.setItem('token', new FormData(tokenForm).get('token').trim());
  tokenForm.reset();
  tokenForm.hidden = true;
});
