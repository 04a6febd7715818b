// The caches in main memory: their sizes, the search for an entry, and the emptying of a cache.

const { remove, cachePath } = require('./api.js');
const { h, bytes, number, count, shortened } = require('./dom.js');
const { mayRead } = require('./token.js');
const { confirm } = require('./dialogs.js');
const { act } = require('./actions.js');
const { named, openEntry } = require('./entries.js');

const empty = cache => act(`empty ${cache.name}`, async () => {
  const text = `All its entries are removed at all nodes, also those that were put and can't be loaded again. It has about ${count(cache.entries, 'entry', 'entries')}.`;
  if (!await confirm(`Empty ${cache.name}?`, text, 'Empty cache')) return null;
  return `Emptied ${(await remove(`${cachePath(cache.name)}/entries`)).cache}`;
});

/** The form that finds an entry. A cache's name can be typed too, because not every cache is listed. */
function entryForm() {
  const cache = h('input', { name: 'cache', placeholder: 'Cache', 'aria-label': 'Name of the cache', required: true, maxlength: 64 });
  const key = h('input', { name: 'entry', placeholder: 'Key', 'aria-label': 'Key of the entry', required: true, maxlength: 512 });
  return h('form', { class: 'inline', 'data-needs': 'read', onsubmit: event => { event.preventDefault(); openEntry(named(cache.value, { key: key.value })); } },
    cache, key, h('button', { type: 'submit' }, 'Show entry'));
}

/** The table of the caches in main memory, the largest first. A click on a name puts it into the form. */
function cacheTable(caches, form) {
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
      h('td', { class: 'number' }, cache.name !== '' && h('button', { class: 'small danger', 'data-needs': 'admin', onclick: () => empty(cache) }, 'Empty')))))));
}

module.exports = { entryForm, cacheTable };
