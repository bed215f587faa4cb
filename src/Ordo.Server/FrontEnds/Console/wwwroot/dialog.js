// Every action is a form in a modal dialog. The browser's dialog element handles the keyboard and the focus.
import { render } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { html, options } from './components.js';
import { escapeControls } from './format.js';
import { refreshAll } from './query.js';

const container = document.getElementById('dialog');
const notice = document.getElementById('notice');
let noticeTimer;

/** The control that has opened the dialog. It gets the focus back, even after several steps. */
let opener;

/**
 * Opens the dialog of an action. The dialog keeps the values of this moment, even while the view behind it updates.
 *
 * @param action.title The heading.
 * @param action.description Explains the effect.
 * @param action.warning Something that the user must know before submitting.
 * @param action.details Content between the description and the fields.
 * @param action.fields Maps each name to { label, type, value, hint, choices, required }. Use the names of the API, so
 *   that its errors can show the labels instead.
 * @param action.confirmText For a destructive action, the name that the user must type.
 * @param action.submitText The label of the button.
 * @param action.isCancelable Whether the action only reads, so that closing the dialog may abort it.
 * @param action.run Receives the values and { signal, showProgress }. If it returns a string, the dialog closes and
 *   the string appears as a notice. Other content replaces the form. An error leaves the form as it is. It may also
 *   open the dialog of a next step, which replaces this one.
 * @param action.reload Is offered if someone else has changed the subject since the dialog was opened. It is called
 *   like `run`, and opens the dialog again with the user's values.
 */
export function openDialog(action) {
  if (!container.firstChild) {
    opener = document.activeElement;
  }
  render(html`<${ActionDialog} key=${action} ...${action} />`, container);
}

/** Opens a dialog that only shows a text. */
export const openMessage = (title, message) => openDialog({ title, message });

function showNotice(text) {
  notice.textContent = escapeControls(text ?? '');
  clearTimeout(noticeTimer);
  noticeTimer = setTimeout(() => (notice.textContent = ''), 8000);
}

/** Replaces the API's field names in an error. Quoted text is the user's own, and so is left as it is. */
function applyLabels(message, fields) {
  const getLabel = name => Object.hasOwn(fields, name) && fields[name].label;
  return message
    .replace(/^Invalid (\w+)(?= ['\d])/, (text, name) => (getLabel(name) ? `${getLabel(name)}: invalid value` : text))
    .replace(/(?<!\w)'[^']*'|\b[a-z]+[A-Z]\w*/g, name => (getLabel(name) ? `“${getLabel(name)}”` : name));
}

const conflictCodes = ['version-mismatch', 'node-not-found'];

function describeFailure({ code, message }, fields, reload) {
  const conflict = 'Someone else has made a change since you opened this dialog, so yours was refused.';
  if (reload && conflictCodes.includes(code)) {
    return { error: `${conflict} Reload to see theirs. Your input is kept.`, isConflict: true };
  }
  if (message.includes('requires feature level')) {
    return { error: `${message} Until the upgrade is finished, make this change with the CLI.` };
  }
  return { error: code === 'version-mismatch' ? `${conflict} Cancel to see theirs.` : applyLabels(message, fields) };
}

function ActionDialog({ title, description, warning, details, fields = {}, confirmText, submitText, ...action }) {
  const { isCancelable, run, reload, message } = action;
  const dialog = useRef();
  const [controller] = useState(() => new AbortController());
  const [{ progress, error, isConflict, result }, setState] = useState({ result: message });
  const [typed, setTyped] = useState('');
  const mustStayOpen = Boolean(progress) && !isCancelable;
  useLayoutEffect(() => dialog.current.showModal(), []);

  const close = () => dialog.current?.close();
  useLayoutEffect(() => {
    // The Back button leaves the view, and with it a form that has not been submitted.
    const onNavigation = () => !mustStayOpen && !result && close();
    addEventListener('hashchange', onNavigation);
    return () => removeEventListener('hashchange', onNavigation);
  });
  // The user must see the outcome of a write, which may include a new token.
  const onCancel = event => mustStayOpen && event.preventDefault();
  const onClose = () => {
    if (mustStayOpen) {
      dialog.current.showModal(); // Browsers do not let a page prevent a second Escape.
    } else if (dialog.current) {
      controller.abort();
      render(null, container);
      opener?.focus();
    }
  };
  const perform = async (step, form) => {
    const showProgress = text => setState({ progress: text });
    showProgress('Working…');
    try {
      const outcome = await step(readValues(fields, form), { signal: controller.signal, showProgress });
      setState({ result: outcome });
      if (typeof outcome === 'string') {
        close();
        showNotice(outcome);
      }
    } catch (failure) {
      setState(describeFailure(failure, fields, reload));
    }
    refreshAll();
  };
  const submit = event => {
    event.preventDefault();
    perform(run, event.target);
  };
  useLayoutEffect(() => {
    // A button loses the focus while it is disabled.
    if (error && (isConflict || !dialog.current.contains(document.activeElement))) {
      dialog.current.querySelector(isConflict ? '.reload' : 'button.primary').focus();
    }
  }, [error]);

  const canSubmit = !progress && (!confirmText || typed.trim() === confirmText.trim());
  const confirmation = html`
    <label class="field">
      <span>Type <code>${confirmText}</code> to confirm</span>
      <input autocapitalize="off" onInput=${event => setTyped(event.target.value)} />
    </label>
  `;
  const reloadButton = html`
    <button type="button" class="reload" onClick=${event => perform(reload, event.target.form)}>Reload</button>
  `;
  const form = html`
    <form autocomplete="off" onSubmit=${submit}>
      <div id="dialog-description">
        ${warning && html`<p class="alert warning">${warning}</p>`} ${description && html`<p>${description}</p>`}
      </div>
      ${details}
      ${Object.entries(fields).map(([name, field]) => html`<${Field} name=${name} ...${field} />`)}
      ${confirmText && confirmation}
      ${error && html`<p class="alert bad" role="alert">${error}</p>`}
      <div class="actions">
        <span class="muted" role="status">${progress}</span>
        <button type="button" disabled=${mustStayOpen} onClick=${close}>Cancel</button>
        ${isConflict && reloadButton}
        <button class=${confirmText ? 'primary danger' : 'primary'} disabled=${!canSubmit}>${submitText}</button>
      </div>
    </form>
  `;
  return html`
    <dialog
      ref=${dialog}
      aria-labelledby="dialog-title"
      aria-describedby="dialog-description"
      onCancel=${onCancel}
      onClose=${onClose}
    >
      <h2 id="dialog-title">${title}</h2>
      ${result ? html`<${Result} close=${close}>${result}<//>` : form}
    </dialog>
  `;
}

function Result({ close, children }) {
  const content = useRef();
  useLayoutEffect(() => content.current.focus(), []);
  return html`
    <div ref=${content} tabindex="-1">${children}</div>
    <div class="actions"><button class="primary" onClick=${close}>Close</button></div>
  `;
}

function Field({ name, label, hint, type = 'text', value = '', choices, required }) {
  const id = `field-${name}`;
  const attributes = { id, required, 'aria-describedby': hint && `${id}-hint` };
  const controls = {
    text: () => html`<input ...${attributes} defaultValue=${value} autocapitalize="off" spellcheck=${false} />`,
    integer: () => html`<input ...${attributes} defaultValue=${value} inputmode="numeric" pattern="[0-9]+" />`,
    textarea: () => html`<textarea ...${attributes} defaultValue=${value} spellcheck=${false} />`,
    checkbox: () => html`<input ...${attributes} type="checkbox" defaultChecked=${value} />`,
    file: () => html`<${FileInput} ...${attributes} file=${value} />`,
    select: () => html`<select ...${attributes}>${options(choices)}</select>`,
  };
  return html`
    <div class="field ${type}">
      <label for=${id}>${label}</label>
      ${controls[type]()}
      ${hint && html`<small id="${id}-hint">${hint}</small>`}
    </div>
  `;
}

function FileInput({ file, ...attributes }) {
  const input = useRef();
  useLayoutEffect(() => {
    if (file) {
      const transfer = new DataTransfer();
      transfer.items.add(file);
      input.current.files = transfer.files;
    }
  }, []);
  return html`<input ...${attributes} type="file" ref=${input} />`;
}

/** An empty field of a single line is undefined, so that it is left out of a JSON request. */
function readValues(fields, form) {
  const readers = {
    text: input => input.value.trim() || undefined,
    integer: input => input.value || undefined,
    textarea: input => input.value,
    checkbox: input => input.checked,
    file: input => input.files[0],
    select: input => input.value || undefined,
  };
  const read = ([name, { type = 'text', label, required }]) => {
    const value = readers[type](form.elements[`field-${name}`]);
    if (required && value === undefined) {
      throw new Error(`${label}: enter a value.`); // For the browser, a space is enough.
    }
    return [name, value];
  };
  return Object.fromEntries(Object.entries(fields).map(read));
}
