// The stream of the events of all nodes, and the events of the last 15 minutes.

const { send, serverNow } = require('./api.js');

/** The server sends a sign of life every 10 s. */
const SILENCE_MILLIS = 25_000;
const listeners = new Set();
const states = new Set();
const HISTORY_MILLIS = 15 * 60_000;
const MAX_HISTORY = 20_000;

/** The events of the last 15 minutes, the oldest first. */
const history = [];
let isHistoryRead = false;

/** Whether the past events have arrived. Until then, an empty history doesn't mean that nothing has happened. */
const hasHistory = () => isHistoryRead;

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

async function read(stream, onData) {
  const reader = stream.pipeThrough(new TextDecoderStream()).getReader();
  let buffer = '';
  for (;;) {
    const { done, value } = await reader.read();
    if (done) return;
    onData();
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
    const silence = new AbortController();
    let timer = 0;
    const watch = () => {
      clearTimeout(timer);
      timer = setTimeout(() => silence.abort(), SILENCE_MILLIS);
    };
    try {
      watch();
      const response = await send('events?scope=cluster', { signal: silence.signal });
      if (response.ok && response.body) {
        tell('live');
        pause = 250;
        history.length = 0;
        isHistoryRead = false;
        seen = new Set();
        await read(response.body, watch);
      }
    } catch { /* the server is away: try again */ }
    tell('lost');
    await new Promise(resolve => setTimeout(resolve, pause));
    pause = Math.min(5_000, pause * 2);
  }
}

module.exports = { history, hasHistory, listen, onStream, stream };
