// The token of this tab. Each change of the token or of its role loads the page anew, which clears all that was shown before.

const { h, show } = require('./dom.js');
const { ask } = require('./dialogs.js');

const TOKEN = 'sinkron-token';
/** What the server has said about the last token: "accepted", "refused" or "withdrawn". */
const VERDICT = 'sinkron-token-verdict';
const REASONS = { refused: 'This token was refused. Check it, and enter it again.', withdrawn: 'Your token is no longer valid. Enter another one.' };
const LIMITS = {
  monitor: "can't see messages or the keys and values of caches, and can't change anything",
  read: "can't change anything",
  write: "can't release locks by force, rerun jobs, change named caches or move the leader",
};
/** What a header can hold. With any other character in the token, the browser would send no further request. */
const PATTERN = String.raw`\s*[\x21-\x7E\xA1-\xFF]+\s*`;

const token = sessionStorage.getItem(TOKEN);
const root = document.documentElement;

function restartWith(nextToken, verdict = '') {
  if (document.body.hidden) return;
  document.body.hidden = true; // The server may take long to send the page.
  sessionStorage.setItem(TOKEN, nextToken);
  sessionStorage.setItem(VERDICT, verdict);
  location.reload();
}

async function signIn() {
  const reason = REASONS[sessionStorage.getItem(VERDICT)];
  const given = await ask(answer => {
    const input = h('input', { type: 'password', autocomplete: 'current-password', required: true, pattern: PATTERN, title: 'The token alone, without its role or quotes', 'aria-label': 'Token' });
    const onsubmit = event => {
      event.preventDefault();
      answer(input.value.trim());
    };
    return h('form', { onsubmit }, h('h2', {}, 'This server asks for a token'), reason && h('p', { role: 'alert' }, h('b', { class: 'error' }, reason)),
      h('p', {}, 'It is kept until you sign out or close this tab.'), input, h('div', { class: 'buttons' }, h('button', {}, 'Use it')));
  });
  if (given) restartWith(given);
}

/** Notes what the status of an answer says about the token, and asks for one if the server needs it. */
function noteAnswer(status) {
  if (document.body.hidden) return;
  if (status !== 401) {
    if (token && (status < 300 || status === 403)) sessionStorage.setItem(VERDICT, 'accepted');
  } else if (token) {
    restartWith('', sessionStorage.getItem(VERDICT) === 'accepted' ? 'withdrawn' : 'refused');
  } else if (!document.querySelector('dialog')) {
    signIn();
  }
}

const roleText = h('span');
/** Says what the token may do. A token that is refused the cluster's status shows no role, but can sign out too. */
const roleNote = h('p', { id: 'role', class: 'faint', hidden: !token }, roleText, h('button', { class: 'link', onclick: () => restartWith('') }, 'Sign out'));

/** Notes the token's role from an answer of GET /cluster. The style sheet hides the elements whose data-needs is a higher one. */
function noteRole(status) {
  const role = status.token_role ?? 'admin';
  if (token && role !== (root.dataset.role ?? role)) restartWith(token, 'accepted');
  root.dataset.role = role;
  show(roleText, 'Your token has the role ', h('b', {}, role), LIMITS[role] ? `, which ${LIMITS[role]}. ` : '. ');
}

/** Whether the token may see messages, and the keys and values of caches. */
const mayRead = () => root.dataset.role !== 'monitor';

module.exports = { authorization: token ? { Authorization: `Bearer ${token}` } : {}, noteAnswer, noteRole, mayRead, roleNote };
