// The login dialog. The balancer stores the token in an HttpOnly cookie.

/** EventSource hides the HTTP status, so a separate request polls for 401 and 403. */
const CHECK_MILLIS = 5_000;

const dialog = document.createElement('dialog');
dialog.id = 'log-in-dialog';
dialog.dataset.testid = 'log-in-dialog';
dialog.setAttribute('aria-labelledby', 'log-in-title');
dialog.innerHTML = `
  <form method="dialog">
    <h2 id="log-in-title">Log in</h2>
    <p>This cluster requires authentication.</p>
    <label>Token <input id="log-in-token" type="password" autocomplete="current-password" required></label>
    <p id="log-in-problem" role="alert"></p>
    <div class="line end"><button>Log in</button></div>
  </form>`;

/** The status of a small request that needs the same level as the event stream; 0 = no answer. */
async function observerStatus() {
  try {
    return (await fetch('/api/locate?key=a', { cache: 'no-store' })).status;
  } catch {
    return 0; // the header already shows that the balancer is unreachable
  }
}

async function logIn(event) {
  event.preventDefault();
  const token = dialog.querySelector('#log-in-token');
  const problem = dialog.querySelector('#log-in-problem');
  try {
    const response = await fetch('/api/log-in', {
      method: 'POST',
      headers: { 'Content-Type': 'application/json' },
      body: JSON.stringify({ token: token.value }),
    });
    if (response.ok) {
      location.reload();
      return;
    }
    problem.textContent =
      response.status === 401 ? 'Unknown token.' : `The answer was HTTP ${response.status}.`;
  } catch {
    problem.textContent = 'The balancer cannot be reached.';
  }
  token.select();
}

function show() {
  if (!dialog.open) {
    dialog.showModal();
  }
}

/**
 * Shows the dialog whenever the balancer refuses the page for lack of a token.
 *
 * @param onForbidden called once if the user lacks the level observe
 */
export function startLogIn(isLive, onForbidden) {
  document.body.append(dialog);
  dialog.querySelector('form').addEventListener('submit', logIn);
  window.addEventListener('log-in-needed', show);
  document.getElementById('log-in-other').addEventListener('click', show);
  let forbidden = false;
  const check = async () => {
    const status = isLive() || document.hidden || forbidden ? 0 : await observerStatus();
    if (status === 401) {
      show();
    } else if (status === 403) {
      forbidden = true;
      onForbidden();
    }
  };
  setInterval(check, CHECK_MILLIS);
  check();
}
