// The panel with the messages or the dead letters of a queue, page by page.

const { get, post, remove, segment, queuePath, serverNow } = require('./api.js');
const { h, show, count, number, shortened, pager, dateTime, relative, copy, fact } = require('./dom.js');

const PAGE = 50;
/** The most ids that one redrive takes. */
const MAX_IDS = 500;
/** Requests that one page may take to find a queue's dead letters among those of others. */
const MAX_REQUESTS = 50;
const VIEWS = { ready: 'ready', delayed: 'delayed', in_flight: 'in flight', dead: 'dead' };

const origin = message => message.headers['sinkron-dead-queue'];

/** A dead-letter queue may not exist before its first message, so a queue that is missing is empty. */
const peek = (queue, state, after, limit) => get(`${queuePath(queue)}/messages?state=${state}&limit=${limit}${after ? `&after=${segment(after)}` : ''}`)
  .catch(problem => problem.status === 404 ? { messages: [] } : Promise.reject(problem));

/** A page of a queue's dead letters. Other queues may share its dead-letter queue. */
async function deadLetters(queue, after) {
  const found = { messages: [], next: after };
  for (let requests = 0; requests < MAX_REQUESTS && found.messages.length < PAGE; requests++) {
    const page = await peek(queue.settings.dead_letter, 'ready', found.next, requests ? 4 * PAGE : PAGE);
    found.messages.push(...page.messages.filter(message => origin(message) === queue.queue));
    found.next = page.next;
    if (!page.next) break;
  }
  return found;
}

/** Reads all ids before any is moved: a message that dies again at once is not sent back twice. */
async function allDeadIds(queue) {
  const ids = [];
  let after = '';
  do {
    const page = await deadLetters(queue, after);
    ids.push(...page.messages.map(message => message.id));
    after = page.next;
  } while (after);
  return ids;
}

async function redrive(from, to, ids) {
  for (let first = 0; first < ids.length; first += MAX_IDS) await post(`${queuePath(from)}/redrive`, { to, ids: ids.slice(first, first + MAX_IDS) });
  return ids;
}

function explanation(queue) {
  const died = `${count(queue.dead, 'message')} died since the queue was created.`;
  if (!queue.settings.dead_letter) return died;
  return [`${died} These are the ones that are ready in `, h('code', {}, queue.settings.dead_letter), '.', queue.moving > 0 && ` ${count(queue.moving, 'message')} could not move yet.`];
}

/** A dead letter has a new id and no deliveries. It arrives right after its last failure, which a Java consumer logs with the queue's name. */
function logHints(message) {
  const traceId = /^\w\w-(\w{32})-/.exec(message.headers.traceparent ?? '')?.[1];
  const searchText = text => [h('code', {}, text), ' ', h('button', { class: 'small', onclick: event => copy(text, event.target) }, 'Copy')];
  return [
    fact('Arrived', dateTime(message.enqueued_at_ms)),
    fact('Stack trace', "Search the consumer's log just before ", h('code', {}, new Date(message.enqueued_at_ms).toISOString()), ' for the reason, or for the text ', searchText(`queue '${origin(message)}'`)),
    traceId && fact('Trace id', searchText(traceId))];
}

function dueLine(message, deliverNow) {
  const isRetry = message.deliveries > 0;
  const onclick = event => {
    event.preventDefault();
    deliverNow(message);
  };
  return h('span', { class: 'due' }, `${isRetry ? 'Retry due' : 'Due'} ${dateTime(message.visible_until_ms)} (${relative(message.visible_until_ms, serverNow())}) `,
    h('button', { class: 'small', 'data-needs': 'write', onclick }, isRetry ? 'Retry now' : 'Deliver now'));
}

function line(message, queue, view, deliverNow) {
  const text = message.body ?? `${message.body_base64.length} characters of base64`;
  const reason = message.headers['sinkron-dead-reason'];
  // A redriven message keeps the headers of its death.
  const isDead = view === 'dead' || (origin(message) ?? queue) !== queue;
  const isMoving = view === 'delayed' && !message.visible_until_ms;
  return h('details', { class: 'message' },
    h('summary', {}, view !== 'in_flight' && h('input', { type: 'checkbox', 'data-needs': 'write', value: message.id, 'aria-label': `Select ${shortened(text, 40)}` }), h('code', {}, shortened(text, 60)),
      reason && h('span', { class: 'reason' }, shortened(reason, 120)),
      view === 'delayed' && !isMoving && dueLine(message, deliverNow)),
    h('dl', {}, isDead ? logHints(message) : fact('Sent', dateTime(message.enqueued_at_ms)),
      fact(isDead ? 'Id in this queue' : 'Id', h('code', {}, message.id)),
      (message.deliveries > 0 || !(reason || isMoving)) && fact(reason ? 'Deliveries from this queue' : 'Deliveries', message.deliveries),
      fact('Priority', message.priority), message.group && fact('Group', message.group),
      Object.entries(message.headers).map(([name, value]) => fact(name, value))),
    h('pre', {}, message.body ?? message.body_base64));
}

/**
 * Shows messages without delivering them, and moves or cancels them.
 *
 * @param view ready, delayed, in_flight or dead
 */
function openMessages(frame, name, view) {
  const views = h('div', { class: 'buttons left' });
  const about = h('p', { class: 'about faint' });
  const list = h('div', { oninput: showActions });
  const pages = h('div');
  const actions = h('div', { class: 'actions', 'data-needs': 'write' });
  let queue;
  let messages = [];
  /** Where each page up to the present one begins. */
  let cursors = [''];
  let loads = 0;
  let isBusy = false;

  const selected = () => [...list.querySelectorAll('input:checked')].map(box => box.value);

  async function load(nextView, nextCursors) {
    const mine = ++loads;
    try {
      const now = await get(queuePath(name));
      const after = nextCursors.at(-1);
      const page = nextView !== 'dead' ? await peek(name, nextView, after, PAGE) : now.settings.dead_letter ? await deadLetters(now, after) : { messages: [] };
      if (mine !== loads) return;
      [queue, view, cursors, messages] = [now, nextView, nextCursors, page.messages];
      show(views, Object.entries(VIEWS).map(([key, title]) => h('button', { class: 'small', 'aria-pressed': String(key === view), onclick: () => load(key, ['']) }, `${title} ${number(queue[key])}`)));
      show(about, view === 'dead' ? explanation(queue) : 'Viewing messages does not consume them.');
      list.replaceChildren(...messages.map(message => line(message, name, view, deliverNow)), messages.length ? '' : page.next ? 'None on this page' : 'No messages');
      show(pages, pager(`Page ${cursors.length}`, cursors.length > 1 && (() => load(view, cursors.slice(0, -1))), page.next && (() => load(view, [...cursors, page.next]))));
      showActions();
    } catch (problem) {
      if (mine === loads) show(about, problem.message);
    }
  }

  /** Loads again after a failure too: a part of the messages may have gone. */
  async function change(action, done) {
    isBusy = true;
    showActions();
    await frame.act(action, done);
    isBusy = false;
    showActions();
    await load(view, cursors);
  }

  async function cancel(from, ids) {
    if (!await frame.confirm(`Cancel ${count(ids.length, 'message')}?`, `They are removed from ${from} and can't be brought back.`, 'Cancel messages')) return;
    await change(async () => {
      let cancelled = 0;
      for (const id of ids) if ((await remove(`${queuePath(from)}/messages/${segment(id)}`)).cancelled) cancelled++;
      return cancelled;
    }, cancelled => `${count(cancelled, 'message')} cancelled${cancelled < ids.length ? `; ${ids.length - cancelled} had gone or were in flight` : ''}`);
  }

  const deliverNow = message => change(() => post(`${queuePath(name)}/messages/${segment(message.id)}/reschedule`, { delay_ms: 0 }),
    answer => answer.rescheduled ? 'The message is ready' : 'The message has gone, or is already in flight');

  function move(ids) {
    const field = actions.querySelector('input');
    const to = field.value;
    if (field.reportValidity()) change(() => ids ? redrive(name, to, ids) : post(`${queuePath(name)}/redrive`, { to }), `Messages move to ${to}`);
  }

  function showActions() {
    const ids = selected();
    const from = view === 'dead' ? queue.settings.dead_letter : name;
    const button = (text, kind, onclick, isPossible = ids.length > 0) => h('button', { class: `small ${kind}`, disabled: isBusy || !isPossible, onclick }, text);
    const sendBack = findIds => change(async () => redrive(from, name, await findIds()), sent => `Redrive of ${count(sent.length, 'message')} to ${name}`);
    const selectPage = () => {
      list.querySelectorAll('input').forEach(box => { box.checked = ids.length < messages.length; });
      showActions();
    };
    const origins = new Set(messages.map(origin));
    show(actions, messages.length > 0 && view !== 'in_flight' && [
      h('div', { class: 'buttons left' }, button(ids.length < messages.length ? 'Select page' : 'Select none', '', selectPage, true), button(`Cancel ${ids.length} selected`, 'danger', () => cancel(from, ids))),
      view === 'dead' && h('div', { class: 'buttons left' }, button(`Redrive ${ids.length} selected`, '', () => sendBack(() => ids)), button('Redrive all', 'primary', () => sendBack(() => allDeadIds(queue)), true)),
      view === 'ready' && h('div', { class: 'buttons left' },
        h('input', { placeholder: 'To the queue…', 'aria-label': 'Queue that gets the messages', required: true, value: origins.size === 1 && origin(messages[0]) }),
        button(`Move ${ids.length} selected`, '', () => move(ids)), button('Move all ready', '', () => move(null), true))]);
  }

  frame.closeDetails();
  frame.details(name, views, about, list, h('div', { class: 'footer' }, pages, actions));
  load(view, cursors);
}

module.exports = { openMessages };
