/** Connects the route, the stream and the view. */
import { hasToken, setToken } from "./api.js";
import { connectionView } from "./connection-view.js";
import { connectionsView } from "./connections-view.js";
import { byId } from "./dom.js";
import { overviewView } from "./overview-view.js";
import { currentRoute } from "./routes.js";
import { signInForm } from "./sign-in.js";
import { showCluster, showFailure, showState } from "./status.js";
import { follow } from "./stream.js";

/** @import { Refusal } from "./api.js" */
/** @import { Overview, View } from "./types.js" */

/** @type {{id: string, view: View} | null} */
let shown = null;
/** @type {Date | null} */
let lastUpdate = null;
let stream = new AbortController();
let isFrozen = false;
/** Whether the route has changed since the last update. Even a frozen page shows a new route. */
let isRouteNew = true;

/** Returns the view of the current route, and puts it on the page if it is not there yet. */
function showView() {
  const { path, parameters } = currentRoute();
  const platform = parameters.get("platform") ?? "";
  const connection = parameters.get("connection") ?? "";
  const id = JSON.stringify([path, platform, connection]);
  if (shown?.id === id) return shown.view;

  const isFirst = shown === null;
  closeView();
  const section = path === "/connection" || path === "/connections" ? "connections" : "overview";
  for (const name of ["overview", "connections"]) {
    byId(`to-${name}`).ariaCurrent = name === section ? "page" : null;
  }
  const create = section === "overview" ? overviewView : connectionsView;
  const view = path === "/connection" ? connectionView({ platform, connection }) : create();
  shown = { id, view };
  document.title = `${view.title} · Turnstile`;
  byId("view").replaceChildren(view.element);
  byId("view").ariaBusy = "true";
  if (!isFirst) {
    scrollTo(0, 0);
    view.element.querySelector("h1")?.focus({ preventScroll: true });
  }
  return view;
}

function closeView() {
  shown?.view.close?.();
  shown = null;
  lastUpdate = null;
  document.querySelector("dialog")?.close();
}

function connect() {
  stream.abort();
  stream = new AbortController();
  byId("forget").hidden = !hasToken();
  const view = showView();
  const query = view.open(currentRoute().parameters);
  // A node serves few viewers, so a tab in the background gives up its stream.
  if (document.hidden) return;
  void follow(query, stream.signal, {
    onOverview: (overview) => {
      show(view, overview);
    },
    onFailure: fail,
  });
}

/**
 * @param {View} view
 * @param {Overview} overview
 */
function show(view, overview) {
  const isSelecting = getSelection()?.isCollapsed === false;
  showState(isFrozen ? "frozen" : isSelecting ? "selecting" : "live");
  if ((isFrozen || isSelecting) && !isRouteNew) return;
  isRouteNew = false;
  lastUpdate = new Date();
  byId("view").ariaBusy = null;
  showCluster(overview);
  view.update(overview);
}

/** @param {Refusal | null} refusal */
function fail(refusal) {
  if (refusal?.status !== 401 && refusal?.status !== 403) {
    showFailure(refusal, lastUpdate);
    return;
  }
  closeView();
  showState("stopped");
  showCluster(null);
  const form = signInForm(refusal, openRoute);
  byId("view").replaceChildren(form);
  byId("view").ariaBusy = null;
  form.querySelector("input")?.focus();
}

/** @param {boolean} isOn */
function freeze(isOn) {
  isFrozen = isOn;
  byId("freeze").ariaPressed = String(isOn);
}

function openRoute() {
  isRouteNew = true;
  connect();
}

addEventListener("hashchange", openRoute);
document.addEventListener("visibilitychange", () => {
  // The form for the token stays while its user fetches the token from another window.
  if (shown === null) return;
  showState("connecting");
  connect();
});
byId("freeze").addEventListener("click", () => {
  freeze(!isFrozen);
});
// A frozen view would hide the result of a change.
document.addEventListener("submit", ({ target }) => {
  if (target instanceof Element && target.closest("dialog") !== null) freeze(false);
});
byId("forget").addEventListener("click", () => {
  setToken(null);
  closeView();
  openRoute();
});
openRoute();
