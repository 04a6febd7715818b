// The HTTP API and the stream of events of the node that served this page. Paths are relative: the page works behind any reverse proxy.

const TOKEN = 'sinkron-token';
const listeners = new Set();
const states = new Set();
const HISTORY_MILLIS = 15 * 60_000;
const MAX_HISTORY = 20_000;

/** The events of the last 15 minutes, the oldest first. */
const history = [];
let isHistoryRead = false;

/** Whether the past events have arrived. Until then, an empty history doesn't mean that nothing has happened. */
const hasHistory = () => isHistoryRead;

/** An answer that is no success, as the server's problem document says it. */
class Problem extends Error {
  constructor(status, problem) {
    super(problem.detail ?? problem.title ?? `HTTP ${status}`);
    this.status = status;
    this.code = problem.code;
    this.problem = problem;
  }
}

/** How far the server's clock is ahead of the browser's. The Date field has whole seconds, so a small gap counts as none. */
let gapMillis = 0;

/** The time by the server's clock, which has stamped the events. */
const serverNow = () => Date.now() + gapMillis;

/** Notes the token's role from an answer of GET /cluster. The style sheet hides the elements whose data-needs is a higher one. */
function noteRole(status) {
  document.documentElement.dataset.role = status.token_role ?? 'admin';
}

/** Whether the token may see messages, and the keys and values of caches. */
const mayRead = () => document.documentElement.dataset.role !== 'monitor';

let askForToken = async () => null;

/** Sets what asks the user for a token; it returns null if he gives none. */
const onUnauthorized = ask => { askForToken = ask; };

async function send(path, options) {
  const sent = sessionStorage.getItem(TOKEN);
  const headers = { ...(sent && { Authorization: `Bearer ${sent}` }), ...options?.headers };
  const response = await fetch(path, { ...options, headers, cache: 'no-store' });
  const gap = Date.parse(response.headers.get('Date')) + 1_000 - Date.now();
  gapMillis = Math.abs(gap) > 5_000 ? gap : 0;
  if (response.status !== 401) return response;
  // The user may have given a token while this request was under way.
  if (sessionStorage.getItem(TOKEN) !== sent) return send(path, options);
  const token = await askForToken();
  if (!token) return response;
  sessionStorage.setItem(TOKEN, token);
  return send(path, options);
}

async function json(path, options) {
  const response = await send(path, options);
  const text = await response.text();
  const body = text ? JSON.parse(text) : null;
  if (!response.ok) throw new Problem(response.status, body ?? {});
  return body;
}

const get = (path, signal) => json(path, { signal });
const post = (path, body = {}) => json(path, { method: 'POST', body: JSON.stringify(body), headers: { 'Content-Type': 'application/json' } });
const remove = path => json(path, { method: 'DELETE' });

/** Whether an optional route is there. */
async function exists(path) {
  try {
    return (await send(path, {})).ok;
  } catch {
    return false;
  }
}

/** A name as one segment of a path. */
const segment = name => encodeURIComponent(name);

/** The path of a queue or job. A browser resolves the segments . and .., so a request for such a name would reach another route. */
const pathOf = kind => name => {
  if (name === '.' || name === '..') throw new Error(`A browser can't address the ${kind} '${name}'`);
  return `${kind}s/${segment(name)}`;
};
const [queuePath, jobPath] = [pathOf('queue'), pathOf('job')];

/** Reads all pages of a list. The path has a query already. */
async function allPages(path) {
  const pages = [await get(path)];
  while (pages.at(-1).next) pages.push(await get(`${path}&after=${segment(pages.at(-1).next)}`));
  return pages;
}

/** Calls the listener with every event {type, at_ms, node, …}; returns what ends that. */
function listen(listener) {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

/** Calls the listener with "live" or "lost" whenever that changes. */
const onStream = listener => states.add(listener);

let seen = new Set();
const tell = state => states.forEach(listener => listener(state));

function take(type, text) {
  let event;
  try {
    event = { type, ...JSON.parse(text) };
  } catch {
    return;
  }
  // After a node's stream has broken its events come once more.
  if (event.type !== 'lock' && event.type !== 'cache') {
    if (seen.has(text)) return;
    seen.add(text);
  }
  history.push(event);
  isHistoryRead = true;
  const oldest = serverNow() - HISTORY_MILLIS;
  let gone = Math.max(0, history.length - MAX_HISTORY);
  while (gone < history.length && history[gone].at_ms < oldest) gone++;
  history.splice(0, gone);
  if (!event.initial) listeners.forEach(listener => listener(event));
}

async function read(stream) {
  const reader = stream.pipeThrough(new TextDecoderStream()).getReader();
  let buffer = '';
  for (;;) {
    const { done, value } = await reader.read();
    if (done) return;
    buffer += value;
    const blocks = buffer.split(/\r?\n\r?\n/);
    buffer = blocks.pop();
    for (const block of blocks) {
      let type = 'message';
      const data = [];
      for (const line of block.split(/\r?\n/)) {
        if (line.startsWith('event:')) type = line.slice(6).trim();
        else if (line.startsWith('data:')) data.push(line.slice(5).trimStart());
      }
      if (data.length) take(type, data.join('\n'));
    }
  }
}

/** Reads the events of all nodes for as long as the page is open, and connects again after a loss. EventSource can't send a token. */
async function stream() {
  let pause = 250;
  for (;;) {
    try {
      const response = await send('events?scope=cluster', {});
      if (response.ok && response.body) {
        tell('live');
        pause = 250;
        history.length = 0;
        isHistoryRead = false;
        seen = new Set();
        await read(response.body);
      }
    } catch { /* the server is away: try again */ }
    tell('lost');
    await new Promise(resolve => setTimeout(resolve, pause));
    pause = Math.min(5_000, pause * 2);
  }
}

module.exports = { history, hasHistory, Problem, serverNow, noteRole, mayRead, onUnauthorized, get, post, remove, exists, segment, queuePath, jobPath, allPages, listen, onStream, stream };
