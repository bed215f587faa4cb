// The data of a message or a node. The API has it as text in `data`, or else in `dataBase64`.
import { saveFile } from './api.js';
import { button } from './components.js';

/** The cluster accepts no more than this. The check ensures that the browser never loads a huge file. */
const maxBytes = 2 ** 20;

export const toBase64 = bytes => btoa(Array.from(bytes, byte => String.fromCharCode(byte)).join(''));

const fromBase64 = text => Uint8Array.from(atob(text), character => character.charCodeAt(0));

const toBytes = ({ data, dataBase64 }) => (dataBase64 ? fromBase64(dataBase64) : new TextEncoder().encode(data));

/** Saves the exact bytes. The text on the page can differ from them, because it shows invisible characters. */
export const downloadButton = (content, fileName, subject) =>
  button('Download', () => saveFile(toBytes(content), fileName), { subject });

/** The fields of a dialog that accepts text, Base64 or a file. */
export const contentFields = (label, { data = '', isBase64 = false, file } = {}) => ({
  data: { label, type: 'textarea', value: data },
  isBase64: { label: 'The text is Base64', type: 'checkbox', value: isBase64 },
  file: { label: 'File', type: 'file', value: file, hint: 'Optional. Its exact bytes are used instead of the text.' },
});

/** Converts the values of `contentFields` to the form of the API. A text area has only the line ending \n. */
export async function readContent({ data, isBase64, file }, lineEnding = '\n') {
  if (file?.size > maxBytes) {
    throw new Error(`The file '${file.name}' is too large. Choose a file of at most 1 MB.`);
  }
  if (file) {
    return { dataBase64: toBase64(new Uint8Array(await file.arrayBuffer())) };
  }
  if (!isBase64) {
    return { data: data.replaceAll('\n', lineEnding) };
  }
  try {
    return { dataBase64: toBase64(fromBase64(data)) };
  } catch {
    throw new Error('The text is not valid Base64. Correct it, or clear “The text is Base64”.');
  }
}
