// The scheduled jobs. The cluster keeps no list of them, so this page joins last ticks, locks and findings by their names.

const { get, segment, serverNow } = require('./api.js');
const { h, show, count, number, duration, shortened, pager } = require('./dom.js');
const { card, listed } = require('./findings.js');

const ROWS = 25;
const MAX_TICKS = 1_000;
const MAX_LOCKS = 200;

let box;
let frame;
let prefix = '';
let page = 0;

const isAboutJob = finding => finding.code.startsWith('job-') || finding.code === 'run-once-refused';

/** A tick is any number. As milliseconds since 1970, those of 13 digits lie in the years 2001 to 2286. */
const isTime = tick => tick >= 1e12 && tick < 1e13;
const time = millis => new Date(millis).toLocaleString([], { dateStyle: 'medium', timeStyle: 'medium' });

/** Reads the first page of ticks or locks. Its find() asks the server for a name that may be on a later page. */
async function firstPage(list, key, limit) {
  const read = (start, most) => get(`${list}?limit=${most}&prefix=${segment(start)}`);
  const first = await read(prefix, limit);
  const named = (answer, name) => answer[list].find(each => each[key] === name);
  return {
    names: first[list].map(each => each[key]),
    hasMore: Boolean(first.next),
    find: async name => named(first, name) ?? (first.next && named(await read(name, 1), name)),
  };
}

function headline(jobs, hasMore, troubled, unasked) {
  const all = `${number(jobs)}${hasMore ? ' or more' : ''} scheduled job${jobs === 1 ? '' : 's'}`;
  const none = prefix ? 'No job has such a name' : 'No scheduled job has run yet';
  return [
    h('h1', {}, troubled ? `${number(troubled)} of ${all} ${troubled === 1 ? 'has' : 'have'} findings` : jobs ? all : none),
    h('p', { class: 'faint' }, 'A last tick is no proof of success. A client keeps its own findings, such as a failed run, so they are missing here.',
      unasked.length > 0 && ` So are those of ${listed(unasked)}, which this node can't ask.`)];
}

function tickCells(last) {
  if (!last) return [h('td', { class: 'faint' }, 'none'), h('td')];
  const digits = Number.isSafeInteger(last.tick) ? String(last.tick) : `about ${last.tick}`;
  return [
    h('td', {}, isTime(last.tick) ? [time(last.tick), h('small', {}, digits)] : digits),
    h('td', { title: time(last.began_at_ms) }, `${duration(serverNow() - last.began_at_ms)} ago`)];
}

function holderCell(lock, findings) {
  const holder = lock?.holders[0];
  if (!holder) return h('td', { class: 'faint' }, 'not running');
  const who = holder.label ?? holder.owner;
  return h('td', { class: 'text', title: who }, h('span', { class: findings.length ? 'dot warn' : 'dot good' }), ` ${shortened(who, 48)}`,
    lock.waiters.length > 0 && h('small', {}, count(lock.waiters.length, 'waiter')));
}

const row = (name, last, lock, findings) => h('tr', { 'data-key': name },
  h('td', { class: 'text', title: name }, shortened(name, 60)), tickCells(last), holderCell(lock, findings),
  h('td', {}, findings.map(finding => h('b', { class: finding.severity }, finding.code))));

async function refresh() {
  const [ticks, locks, report] = await Promise.all([firstPage('ticks', 'name', MAX_TICKS), firstPage('locks', 'lock', MAX_LOCKS), get('findings?scope=cluster')]);
  const findings = report.findings.filter(finding => isAboutJob(finding) && finding.subject.startsWith(prefix));
  const troubled = new Set(findings.map(finding => finding.subject));
  const names = [...new Set([...troubled, ...ticks.names])];
  page = Math.max(0, Math.min(page, Math.ceil(names.length / ROWS) - 1));
  const [first, end] = [page * ROWS, Math.min(names.length, (page + 1) * ROWS)];
  const shown = names.slice(first, end);
  const rows = await Promise.all(shown.map(async name => row(name, await ticks.find(name), await locks.find(name), findings.filter(finding => finding.subject === name))));
  const turn = step => () => {
    page += step;
    frame.refresh();
  };
  const cards = [...findings.filter(finding => shown.includes(finding.subject)), ...report.findings.filter(finding => finding.code === 'data-missing')];
  show(box.querySelector('.headline'), headline(names.length, ticks.hasMore, troubled.size, report.not_asked), cards.length > 0 && h('ul', { class: 'findings' }, cards.map(card)));
  show(box.querySelector('tbody'), rows);
  show(box.querySelector('.pages'), pager(`${number(first + 1)} to ${number(end)} of ${number(names.length)}`, page > 0 && turn(-1), end < names.length && turn(1)));
  show(box.querySelector('.rest'), ticks.hasMore && 'There are more jobs: narrow them down by a prefix. ',
    'A tick is recorded when its run begins. For a job that runs until done, it is recorded when the run ends.');
}

function search(event) {
  prefix = event.target.value;
  page = 0;
  frame.refresh();
}

module.exports = {
  name: 'jobs',
  title: 'Jobs',
  open(main, theFrame) {
    frame = theFrame;
    box = h('div', { class: 'page' },
      h('section', { class: 'headline' }),
      h('section', { class: 'parts' },
        h('div', { class: 'tools' },
          h('input', { type: 'search', placeholder: 'Starts with…  ( / )', 'aria-label': 'Jobs whose names start with', value: prefix, oninput: search }),
          h('div', { class: 'pages' })),
        h('div', { class: 'scroll' }, h('table', { class: 'jobs' },
          h('thead', {}, h('tr', {}, ['Job', 'Last tick', 'Recorded', 'Running at', 'Findings'].map(title => h('th', {}, title)))), h('tbody'))),
        h('p', { class: 'rest faint' })));
    main.append(box);
  },
  refresh,
};
