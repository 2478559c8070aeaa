// Signing in. The credentials stay in this tab, and go into a header of each request.

const loginDialog = /** @type {HTMLDialogElement} */ (byID('login'));
const loginUser = /** @type {HTMLInputElement} */ (byID('login-user'));
const loginPassword = /** @type {HTMLInputElement} */ (byID('login-password'));

/**
 * Takes the credentials out of the address, where `aviary console` has put them, before anything else can read them there.
 * @returns {boolean} whether there were any
 */
function takeLogin() {
  const given = /^#login=(.*)$/s.exec(location.hash);
  if (!given) return false;
  history.replaceState(null, '', '#/');
  const text = decoded(given[1] ?? '');
  if (isCredential(text)) sessionStorage.setItem(credentialKey, text);
  return true;
}

/**
 * A header has no line breaks, and a user no colon.
 * @param {string} text
 */
function isCredential(text) {
  return /^[^:\p{Cc}]+:\P{Cc}*$/u.test(text);
}

/** @param {State | null} state */
function showAccount(state) {
  const isSignedIn = sessionStorage.getItem(credentialKey) !== null;
  say(byID('account'), isSignedIn ? 'Sign out' : 'Sign in');
  const user = isSignedIn && state !== null && state.user !== null ? plain(state.user) : '';
  // Every user and password is a login, and only the servers know the administrator's.
  say(byID('user'), user === 'super' && state !== null && !state.isAdministrator ? 'super, with a wrong password' : user);
}

byID('account').addEventListener('click', () => {
  if (sessionStorage.getItem(credentialKey) === null) {
    say(byID('login-error'), '');
    loginDialog.showModal();
    return;
  }
  sessionStorage.removeItem(credentialKey);
  // Nothing that only the old credentials could see stays.
  location.reload();
});

loginDialog.querySelector('form')?.addEventListener('submit', (event) => {
  event.preventDefault();
  const text = `${loginUser.value}:${loginPassword.value}`;
  if (!isCredential(text)) {
    say(byID('login-error'), 'A user has no colon, and neither has line breaks.');
    return;
  }
  sessionStorage.setItem(credentialKey, text);
  location.reload();
});
loginDialog.querySelector('[data-close]')?.addEventListener('click', () => loginDialog.close());
