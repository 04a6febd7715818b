// The frame around the pages: navigation, status, token, theme, details and notices.

const { get, onStream, onUnauthorized, exists, stream, listen, noteRole } = require('./api.js');
const { h, show, count, shortened } = require('./dom.js');
const { brief } = require('./findings.js');
const { surveyIfDue, reasons } = require('./attention.js');
const waits = require('./waits.js');
const cluster = require('./cluster.js');
const queues = require('./queues.js');
const cache = require('./cache.js');
const jobs = require('./jobs.js');
const faults = require('./faults.js');

const pages = [waits, cluster, queues, cache, jobs];
const main = h('main', { id: 'page', tabindex: -1 });
const details = h('aside', { id: 'details', hidden: true, 'aria-label': 'Details' });
document.body.replaceChildren(
  h('a', { class: 'skip', href: '#page' }, 'Skip to the page'),
  h('header', {},
    h('a', { class: 'brand', href: '#waits', 'aria-label': 'Sinkron: waits' }, h('img', { src: 'icon.svg', alt: '', width: 22, height: 22 }), 'Sinkron'),
    h('nav', { 'aria-label': 'Pages' }),
    h('div', { class: 'status', role: 'status' }),
    h('button', { class: 'quiet', id: 'theme', title: 'Switch between light and dark (t)', 'aria-label': 'Switch between light and dark' }, '◐')),
  h('div', { id: 'banner', role: 'alert' }),
  main,
  details,
  h('div', { id: 'notices', role: 'log', 'aria-live': 'polite' }));

const REFRESH_MILLIS = 1_000;
const SOON_MILLIS = 400;

let current = null;
let closeCurrent = () => {};
let streamState = 'lost';
let findings = [];

/** What pages may use of the frame. */
const frame = {
  refresh,
  /** Opens the panel at the side. */
  details(title, ...content) {
    details.hidden = false;
    show(details, h('div', { class: 'bar' }, h('h2', {}, title), h('button', { class: 'quiet', 'aria-label': 'Close', onclick: frame.closeDetails }, '✕')), ...content);
  },
  closeDetails() {
    details.hidden = true;
    details.replaceChildren();
  },
  /** Asks before something is changed; resolves to whether the user agrees. */
  confirm(title, text, action) {
    return ask(answer => [h('h2', {}, title), h('p', {}, text), h('div', { class: 'buttons' },
      h('button', { onclick: () => answer(false) }, 'Go back'), h('button', { class: 'danger', onclick: () => answer(true) }, action))]).then(Boolean);
  },
  notice(text, isError = false) {
    const notice = h('p', { class: isError ? 'error' : '' }, text);
    document.getElementById('notices').append(notice);
    setTimeout(() => notice.remove(), isError ? 8_000 : 4_000);
  },
  /** Runs an action and says how it ended. */
  async act(action, done) {
    try {
      const result = await action();
      frame.notice(typeof done === 'function' ? done(result) : done);
      refreshSoon();
      return result;
    } catch (problem) {
      frame.notice(problem.message, true);
      return null;
    }
  },
};

/** Shows a question, and resolves to its answer, or to null after Escape. Each question has a dialog of its own, so it inherits no input from an earlier one. */
function ask(content) {
  return new Promise(resolve => {
    const dialog = h('dialog', { onclose: () => answer(null) }, content(answer));
    function answer(value) {
      dialog.close();
      dialog.remove();
      resolve(value);
    }
    document.body.append(dialog);
    dialog.showModal();
  });
}

/** What a header can hold. With any other character in the token, the browser would send no further request. */
const TOKEN_PATTERN = String.raw`\s*[\x21-\x7E\xA1-\xFF]+\s*`;

onUnauthorized(async () => document.querySelector('dialog') ? null : ask(answer => {
  const input = h('input', { type: 'password', autocomplete: 'current-password', required: true, pattern: TOKEN_PATTERN, title: 'The token alone, without its role or quotes', 'aria-label': 'Token' });
  const onsubmit = event => {
    event.preventDefault();
    answer(input.value.trim());
  };
  return h('form', { onsubmit },
    h('h2', {}, 'This server asks for a token'), h('p', {}, 'It is kept until this tab is closed.'), input, h('div', { class: 'buttons' }, h('button', {}, 'Use it')));
}));

// One refresh at a time. Events ask for one at once; without events there is one a second while the tab is visible.
let isRefreshing = false;
let isWanted = false;
let timer = 0;

async function refresh() {
  clearTimeout(timer);
  if (isRefreshing) {
    isWanted = true;
    return;
  }
  isRefreshing = true;
  const page = current;
  // The header doesn't wait for the page, which may wait for a store that is away.
  const results = await Promise.allSettled([refreshStatus(), page.refresh()]);
  const problem = results.find(result => result.status === 'rejected')?.reason;
  if (page === current) showProblem(problem);
  showNavigation();
  isRefreshing = false;
  timer = setTimeout(refresh, isWanted || page !== current ? 0 : document.hidden ? 15_000 : REFRESH_MILLIS);
  isWanted = false;
}

let soon = 0;
function refreshSoon() {
  soon ||= setTimeout(() => {
    soon = 0;
    refresh();
  }, SOON_MILLIS);
}

const statusBox = document.querySelector('.status');

async function refreshStatus() {
  try {
    showStatus(...await Promise.all([get('cluster'), get('findings')]));
  } catch (problem) {
    show(statusBox, h('span', { class: 'dot bad' }), h('strong', {}, problem.status ? 'Status unknown' : 'This node does not answer'));
    throw problem;
  }
}

function showStatus(status, report) {
  noteRole(status);
  findings = report.findings;
  surveyIfDue(pages.filter(page => page !== current), showNavigation);
  const troubled = pages.find(page => reasons(page, []));
  const live = status.members.filter(member => member.live).length;
  show(statusBox,
    h('span', { class: `dot ${{ well: troubled ? 'warn' : 'good', warning: 'warn' }[report.status] ?? 'bad'}` }),
    report.findings.length > 0 && h('a', { href: '#cluster' }, h('strong', {}, brief(report.findings))),
    !findings.length && troubled && h('a', { class: 'wide', href: `#${troubled.name}` }, h('strong', {}, `${troubled.title} need attention`)),
    status.leader ? h('span', { class: report.findings.length ? 'wide' : '' }, `${live} of ${count(status.members.length, 'member')} live`) : h('span', { class: 'wide' }, 'no leader'),
    status.leader && h('span', { class: 'wide' }, `leader ${shortened(status.leader, 16)}`),
    status.token_role && status.token_role !== 'admin' && h('span', { class: 'wide faint', title: 'The pages hide what this role may not see or do' }, `role ${status.token_role}`),
    h('span', { class: 'wide faint' }, `asked ${shortened(status.node, 16)}${streamState === 'live' ? '' : ', no events'}`));
}

/** Says above the page why it is missing or old. A text of any length goes here, and never into the header. */
function showProblem(problem) {
  main.classList.toggle('stale', Boolean(problem));
  show(document.getElementById('banner'), problem && h('p', {}, h('b', {}, 'This page is not up to date. '), problem.status ? problem.message : 'This node does not answer.'));
}

function navigate() {
  const [name, ...rest] = location.hash.slice(1).split('/');
  const page = pages.find(candidate => candidate.name === name) ?? pages[0];
  const argument = decodeURIComponent(rest.join('/'));
  if (page !== current) {
    closeCurrent();
    frame.closeDetails();
    current = page;
    main.replaceChildren();
    showProblem(null);
    closeCurrent = page.open(main, frame, argument) ?? (() => {});
    document.title = `${page.title} · Sinkron`;
    showNavigation();
  } else {
    page.argument?.(argument);
  }
  refresh();
}

function showNavigation() {
  show(document.querySelector('nav'), pages.map((page, index) => {
    const why = reasons(page, findings);
    const label = why ? `${page.title}: ${why}` : page.title;
    return h('a', { href: `#${page.name}`, class: why ? 'attention' : null, title: `${label} (${index + 1})`, 'aria-label': label, 'aria-current': page === current && 'page' }, page.title);
  }));
}

function switchTheme() {
  const isDark = getComputedStyle(document.documentElement).colorScheme.includes('dark') && matchMedia('(prefers-color-scheme: dark)').matches;
  const now = document.documentElement.dataset.theme ?? (isDark ? 'dark' : 'light');
  document.documentElement.dataset.theme = now === 'dark' ? 'light' : 'dark';
  localStorage.setItem('sinkron-theme', document.documentElement.dataset.theme);
}

document.getElementById('theme').addEventListener('click', switchTheme);
const theme = new URLSearchParams(location.search).get('theme') ?? localStorage.getItem('sinkron-theme');
if (theme) document.documentElement.dataset.theme = theme;

document.addEventListener('keydown', event => {
  if (event.key === 'Escape') frame.closeDetails();
  if (event.ctrlKey || event.metaKey || event.altKey || /^(INPUT|TEXTAREA|SELECT)$/.test(event.target.tagName)) return;
  const page = pages[Number(event.key) - 1];
  if (page) location.hash = page.name;
  else if (event.key === 't') switchTheme();
  else if (event.key === '/') {
    const search = main.querySelector('input[type=search]');
    if (search) {
      event.preventDefault();
      search.focus();
    }
  }
});

onStream(state => { streamState = state; });
listen(refreshSoon);
window.addEventListener('hashchange', navigate);
document.addEventListener('visibilitychange', () => document.hidden || refresh());

navigate();
stream();
exists('demo/faults').then(isDemo => {
  if (!isDemo) return;
  pages.push(faults);
  showNavigation();
  if (location.hash === '#faults') navigate();
});
