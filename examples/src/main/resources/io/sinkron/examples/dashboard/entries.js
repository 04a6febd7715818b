// The named caches of the applications: their sizes, one entry at a time, and the removal of either.

const { get, remove, segment, mayRead } = require('./api.js');
const { h, bytes, number, count, shortened } = require('./dom.js');

/** A browser resolves the segments . and .., so a request with such a name would reach another route. */
const isDots = name => name === '.' || name === '..';

function entriesPath(cache) {
  if (isDots(cache)) throw new Error(`A browser can't address the cache '${cache}'`);
  return `caches/${segment(cache)}/entries`;
}

/** @param entry has a key as text, or its key_base64 */
function entryPath(cache, entry) {
  const base64 = entry.key_base64 ?? (isDots(entry.key) && btoa(entry.key));
  return `${entriesPath(cache)}/${base64 ? `${segment(base64)}?base64=true` : segment(entry.key)}`;
}

/** How a key is shown. */
const keyText = entry => entry.key_base64 ? `base64:${entry.key_base64}` : entry.key;

/** Opens the panel with an entry's value, from which it can be removed. */
async function openEntry(frame, cache, asked) {
  const title = `${cache} › ${keyText(asked)}`;
  let entry;
  try {
    entry = await get(entryPath(cache, asked));
  } catch (problem) {
    frame.closeDetails();
    frame.details(title, h('p', {}, problem.message));
    return;
  }
  const take = async () => {
    if (!await frame.confirm(`Remove ${keyText(asked)} from ${cache}?`, 'The entry is removed at all nodes. A cache with a loader loads it again at the next read.', 'Remove entry')) return;
    frame.closeDetails();
    // The stored key names exactly the entry that is shown. A key that was typed may have another spelling.
    const stored = { key_base64: entry.key_base64 ?? btoa(String.fromCharCode(...new TextEncoder().encode(entry.key))) };
    await frame.act(() => remove(entryPath(cache, stored)), answer => answer.deleted ? `Removed ${keyText(asked)} from ${cache}` : 'The entry was already removed');
  };
  frame.closeDetails();
  frame.details(title,
    h('dl', {}, h('dt', {}, 'Stored key'), h('dd', {}, h('code', {}, keyText(entry))), h('dt', {}, 'Version'), h('dd', {}, entry.version),
      h('dt', {}, 'Expires'), h('dd', {}, entry.expires_at_ms ? new Date(entry.expires_at_ms).toLocaleString() : 'never')),
    h('h3', {}, entry.value_base64 ? 'Value, as base64' : 'Value'),
    h('pre', {}, entry.value_base64 ?? entry.value.trimEnd()),
    h('div', { class: 'buttons' }, h('button', { class: 'danger', 'data-needs': 'admin', onclick: take }, 'Remove')));
}

async function empty(frame, cache) {
  const text = `All its entries are removed at all nodes, also those that were put and can't be loaded again. It has about ${count(cache.entries, 'entry', 'entries')}.`;
  if (!await frame.confirm(`Empty ${cache.name}?`, text, 'Empty cache')) return;
  frame.closeDetails();
  await frame.act(() => remove(entriesPath(cache.name)), `Emptied ${cache.name}`);
}

/** The form that finds an entry. A cache's name can be typed too, because not every cache is listed. */
function entryForm(frame) {
  const cache = h('input', { name: 'cache', placeholder: 'Cache', 'aria-label': 'Name of the cache', required: true, maxlength: 64 });
  const key = h('input', { name: 'entry', placeholder: 'Key', 'aria-label': 'Key of the entry', required: true, maxlength: 512 });
  return h('form', { class: 'inline', 'data-needs': 'read', onsubmit: event => { event.preventDefault(); openEntry(frame, cache.value, { key: key.value }); } },
    cache, key, h('button', { type: 'submit' }, 'Show entry'));
}

/** The table of the caches in main memory, the largest first. A click on a name puts it into the form. */
function cacheTable(frame, caches, form) {
  const figure = text => h('td', { class: 'number' }, text);
  const choose = name => {
    form.elements.cache.value = name;
    form.elements.entry.focus();
  };
  return caches.length > 0 && h('div', { class: 'scroll' }, h('table', {},
    h('thead', {}, h('tr', {}, h('th', {}, 'Cache'), ['Entries', 'Size', 'Bound', 'Loaded', 'Evictions'].map(name => h('th', { class: 'number' }, name)), h('th'))),
    h('tbody', {}, caches.map(cache => h('tr', { 'data-key': `/${cache.name}` },
      h('td', { class: 'text' }, cache.name && mayRead() ? h('button', { class: 'link', title: cache.name, onclick: () => choose(cache.name) }, shortened(cache.name, 40)) : shortened(cache.name, 40) || 'The unnamed cache'),
      figure(number(cache.entries)), figure(bytes(cache.bytes)), figure(cache.max_stored_bytes ? bytes(cache.max_stored_bytes) : 'none'),
      figure(`${bytes(cache.loaded_bytes)}${cache.keeps_loaded ? ', kept' : ''}`), figure(number(cache.evictions)),
      h('td', { class: 'number' }, cache.name !== '' && h('button', { class: 'small danger', 'data-needs': 'admin', onclick: () => empty(frame, cache) }, 'Empty')))))));
}

module.exports = { keyText, openEntry, entryForm, cacheTable };
