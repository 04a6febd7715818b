// Elements, text and numbers. Nothing here knows about Sinkron.

const SVG = 'http://www.w3.org/2000/svg';

function fill(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes ?? {})) {
    if (value === false || value === null || value === undefined) continue;
    if (name === 'width%') element.style.width = `${value}%`; // A style attribute is refused by the page's policy.
    else if (name.startsWith('on')) element[name] = value;
    else element.setAttribute(name, value === true ? '' : value);
  }
  element.append(...children.flat(Infinity).filter(child => child !== null && child !== undefined && child !== false));
  return element;
}

/** An HTML element. Children are elements or text; text is never parsed as HTML. */
const h = (tag, attributes, ...children) => fill(document.createElement(tag), attributes, children);

/** The same in SVG. */
const s = (tag, attributes, ...children) => fill(document.createElementNS(SVG, tag), attributes, children);

/** A duration in milliseconds, short: 350 ms, 12 s, 3 min 20 s, 2 h 5 min. */
function duration(millis) {
  if (millis < 1_000) return `${Math.max(0, Math.round(millis))} ms`;
  const seconds = Math.floor(millis / 1_000);
  if (seconds < 60) return `${seconds} s`;
  const minutes = Math.floor(seconds / 60);
  if (minutes < 60) return seconds % 60 && minutes < 10 ? `${minutes} min ${seconds % 60} s` : `${minutes} min`;
  const hours = Math.floor(minutes / 60);
  return hours < 48 ? `${hours} h ${minutes % 60} min` : `${Math.floor(hours / 24)} days`;
}

/** The same in few letters, for drawings: 12 s, 3:20, 2:05 h. */
function brief(millis) {
  const seconds = Math.floor(millis / 1_000);
  const two = value => String(value).padStart(2, '0');
  if (seconds < 60) return `${seconds} s`;
  if (seconds < 3_600) return `${Math.floor(seconds / 60)}:${two(seconds % 60)}`;
  return `${Math.floor(seconds / 3_600)}:${two(Math.floor(seconds / 60) % 60)} h`;
}

/** A number of bytes: 812 B, 3.4 MiB. */
function bytes(count) {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  let value = count;
  let unit = 0;
  while (value >= 1_024 && unit < units.length - 1) {
    value /= 1_024;
    unit++;
  }
  return `${unit && value < 10 ? value.toFixed(1) : Math.round(value)} ${units[unit]}`;
}

/** A number with thin spaces between thousands. */
const number = value => String(value).replace(/\B(?=(\d{3})+$)/g, '\u202f');

/** "1 owner", "3 owners". */
const count = (value, noun, plural = `${noun}s`) => `${number(value)} ${value === 1 ? noun : plural}`;

/** Cuts the middle out of long text, so that both ends stay readable. */
function shortened(text, length) {
  if (text.length <= length) return text;
  const letters = [...text];
  if (letters.length <= length) return text;
  const tail = Math.floor((length - 1) / 3);
  return `${letters.slice(0, length - 1 - tail).join('')}…${letters.slice(letters.length - tail).join('')}`;
}

const ruler = document.createElement('canvas').getContext('2d');
ruler.font = `500 12.5px ${getComputedStyle(document.documentElement).fontFamily}`;

/** Shortens text until it is at most so many pixels wide in a drawing. */
function fitted(text, pixels) {
  let length = Math.min(text.length, Math.floor(pixels / 3));
  while (length > 2 && ruler.measureText(shortened(text, length)).width > pixels) length--;
  return shortened(text, length);
}

/** Buttons that turn pages, around a text; nothing if there is one page. A missing handler disables its button. */
const pager = (text, previous, next) => (previous || next) && h('div', { class: 'buttons pager' },
  h('button', { class: 'small', disabled: !previous, onclick: previous || null }, 'Previous'), h('span', { class: 'faint' }, text),
  h('button', { class: 'small', disabled: !next, onclick: next || null }, 'Next'));

/** A term and its value, for a description list. */
const fact = (term, ...value) => [h('dt', {}, term), h('dd', {}, value)];

const MARKS = { ' ': '·', '\t': '→', '\r': '␍', '\n': '↵' };

/** A block of text, with marks for the white space at its start and its end. A copy of it has the exact text. */
function verbatim(text) {
  const start = text.length - text.trimStart().length;
  const end = Math.max(start, text.trimEnd().length);
  const marked = blank => blank && h('span', { class: 'blank', title: 'White space', 'data-marks': blank.replace(/\s/g, each => MARKS[each] ?? '°') }, blank);
  return h('pre', {}, marked(text.slice(0, start)), text.slice(start, end), marked(text.slice(end)));
}

/** Local date and time with seconds. */
const dateTime = millis => new Date(millis).toLocaleString([], { dateStyle: 'medium', timeStyle: 'medium' });

/** A time as seen from another: "in 3 min", "12 s ago". */
const relative = (millis, now) => Math.abs(millis - now) < 1_000 ? 'now' : millis > now ? `in ${duration(millis - now)}` : `${duration(now - millis)} ago`;

/** Local time of day with seconds. */
const clock = millis => new Date(millis).toLocaleTimeString([], { hour: '2-digit', minute: '2-digit', second: '2-digit' });

/**
 * Gives an element these children. Elements that are there already are changed, not replaced: the focus, the scroll position and a click that has begun stay where they are. In lists whose order
 * changes, the attribute data-key says which is which.
 */
function show(element, ...children) {
  const wanted = children.flat(Infinity).filter(child => child || child === 0).map(child => child instanceof Node ? child : document.createTextNode(child));
  const keyed = new Map([...element.children].filter(child => child.dataset.key).map(child => [child.dataset.key, child]));
  const wantedKeys = new Set(wanted.map(next => next.dataset?.key));
  // Otherwise all that follow would be moved, and lose the focus.
  keyed.forEach((child, key) => wantedKeys.has(key) || child.remove());
  wanted.forEach((next, index) => {
    const here = element.childNodes[index];
    const known = next.dataset?.key ? keyed.get(next.dataset.key) : here?.dataset?.key ? null : here;
    if (!known || known.nodeName !== next.nodeName) {
      element.insertBefore(next, here ?? null);
      return;
    }
    if (known !== here) element.insertBefore(known, here);
    if (known !== next) change(known, next);
  });
  while (element.childNodes.length > wanted.length) element.lastChild.remove();
}

const HANDLERS = ['onclick', 'onkeydown', 'oninput', 'onsubmit'];

function change(element, next) {
  if (element.nodeType === Node.TEXT_NODE) {
    if (element.data !== next.data) element.data = next.data;
    return;
  }
  for (const { name } of [...element.attributes]) if (!next.hasAttribute(name) && name !== 'open') element.removeAttribute(name);
  for (const { name, value } of next.attributes) {
    if (element.getAttribute(name) === value) continue;
    if (name === 'style') element.style.cssText = value; // The page's policy refuses the attribute itself.
    else element.setAttribute(name, value);
  }
  for (const name of HANDLERS) element[name] = next[name];
  show(element, ...next.childNodes);
}

/** Copies text and says so on the button. */
async function copy(text, button) {
  const label = button.textContent;
  try {
    await navigator.clipboard.writeText(text);
    button.textContent = 'Copied';
  } catch {
    // Without HTTPS there is no clipboard: select the text instead.
    const area = h('textarea', { readonly: true }, text);
    button.after(area);
    area.select();
    button.textContent = document.execCommand('copy') ? 'Copied' : 'Press Ctrl+C';
    setTimeout(() => area.remove(), 4_000);
  }
  setTimeout(() => { button.textContent = label; }, 1_500);
}

module.exports = { h, s, duration, brief, bytes, number, count, shortened, fitted, pager, fact, verbatim, clock, dateTime, relative, show, copy };
