// DOM helpers. Strings are always inserted as text, so keys and addresses cannot inject markup.

const svgNamespace = 'http://www.w3.org/2000/svg';

export const byId = id => document.getElementById(id);

const fill = (element, attributes, children) => {
  for (const [name, value] of Object.entries(attributes)) {
    if (value !== null && value !== undefined && value !== false) {
      element.setAttribute(name, value === true ? '' : value);
    }
  }
  element.append(...children);
  return element;
};

export const html = (tag, attributes = {}, ...children) => fill(document.createElement(tag), attributes, children);

export const svg = (tag, attributes = {}, ...children) =>
  fill(document.createElementNS(svgNamespace, tag), attributes, children);

// Sets the text only if it has changed, so that screen readers do not announce it again.
export const setText = (element, text) => {
  if (element.textContent !== text) {
    element.textContent = text;
  }
};

// Formats a count with its noun, such as `1 key` or `2 keys`.
export const formatCount = (number, one, many = `${one}s`) => `${formatNumber(number)} ${number === 1 ? one : many}`;

export const formatNumber = number => String(number).replace(/\B(?=(\d{3})+$)/g, '\u202f');

export const truncate = (text, length) =>
  [...text.slice(0, 2 * length)].length > length
    ? `${[...text.slice(0, 2 * length)].slice(0, length).join('')}…`
    : text;

export const prefersReducedMotion = () => matchMedia('(prefers-reduced-motion: reduce)').matches;
