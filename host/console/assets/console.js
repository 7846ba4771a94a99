// Keeps the page current, and enables the copy buttons. Everything else works without this script.

const RETRY_MS = 1500;
// The server sends an event every few seconds, unless it waits for a slow cluster.
const MAX_SILENCE_MS = 30000;

// The outcome of an action soon stops being the state.
const OUTCOME_MS = 5000;

const indicator = document.getElementById("connection");
/** @type {EventSource | undefined} */
let source;
let timer = 0;

/** Opens the stream of updates. A hidden tab has none, because a browser allows only six connections to a server. */
function connect() {
  disconnect();
  if (!indicator || document.hidden) return;
  source = new EventSource(location.href);
  source.onerror = reconnect;
  source.onmessage = (event) => {
    schedule(reconnect, MAX_SILENCE_MS);
    const html = JSON.parse(event.data);
    const content = document.getElementById("content");
    if (html !== null && content) {
      const template = document.createElement("template");
      template.innerHTML = html;
      updateChildren(content, template.content);
    }
    showConnection(true);
  };
  schedule(reconnect, MAX_SILENCE_MS);
}

function disconnect() {
  source?.close();
  clearTimeout(timer);
}

function reconnect() {
  disconnect();
  showConnection(false);
  schedule(connect, RETRY_MS);
}

/**
 * @param {() => void} action
 * @param {number} delay
 */
function schedule(action, delay) {
  clearTimeout(timer);
  timer = window.setTimeout(action, delay);
}

/** @param {boolean} isConnected */
function showConnection(isConnected) {
  const warning = isConnected ? document.getElementById("main")?.dataset.warning : "Reconnecting…";
  const text = warning ?? indicator?.dataset.connected ?? "";
  if (!indicator || indicator.textContent === text) return;
  indicator.className = warning ? "lost" : "connected";
  indicator.textContent = text;
  document.getElementById("lost")?.toggleAttribute("hidden", isConnected);
}

/** @param {Node} node */
function keyOf(node) {
  return node instanceof Element ? `${node.nodeName} ${node.getAttribute("data-key")}` : node.nodeName;
}

/**
 * Changes only the nodes that differ, so that the focus, selections, typed text and scroll positions stay.
 * @param {Node} parent
 * @param {Node} wanted
 */
function updateChildren(parent, wanted) {
  let next = parent.firstChild;
  for (const child of [...wanted.childNodes]) {
    let match = next;
    while (match && keyOf(match) !== keyOf(child)) match = match.nextSibling;
    if (match) {
      removeRange(next, match);
      update(match, child);
      next = match.nextSibling;
    } else {
      parent.insertBefore(child, next);
    }
  }
  removeRange(next, null);
}

/**
 * @param {ChildNode | null} node
 * @param {ChildNode | null} end
 */
function removeRange(node, end) {
  while (node && node !== end) {
    const following = node.nextSibling;
    node.remove();
    node = following;
  }
}

/**
 * @param {Node} node
 * @param {Node} wanted
 */
function update(node, wanted) {
  if (node.isEqualNode(wanted)) return;
  if (!(node instanceof Element && wanted instanceof Element)) {
    node.nodeValue = wanted.nodeValue;
    return;
  }
  if (wanted.hasAttribute("data-unchanged")) return;
  for (const name of new Set([...node.getAttributeNames(), ...wanted.getAttributeNames()])) {
    const value = wanted.getAttribute(name);
    // The user's own clicks set these two.
    if (name === "open" || name === "data-copied" || value === node.getAttribute(name)) continue;
    if (value === null) node.removeAttribute(name);
    else node.setAttribute(name, value);
  }
  updateChildren(node, wanted);
}

document.addEventListener("click", async ({ target }) => {
  if (!(target instanceof Element && target.matches(".copy") && target.nextElementSibling)) return;
  // If the browser refuses the clipboard, the user can copy the selection.
  getSelection()?.selectAllChildren(target.nextElementSibling);
  await navigator.clipboard.writeText(target.nextElementSibling.textContent ?? "");
  target.setAttribute("data-copied", "");
  setTimeout(() => target.removeAttribute("data-copied"), 2000);
});
const address = new URL(location.href);
if (address.searchParams.has("done")) {
  address.searchParams.delete("done");
  setTimeout(() => {
    history.replaceState(null, "", address);
    connect();
  }, OUTCOME_MS);
}
document.documentElement.classList.add("scripted");
document.addEventListener("visibilitychange", connect);
window.addEventListener("pagehide", disconnect);
window.addEventListener("pageshow", connect);

export {};
