"use strict";

const DAY = { day: "numeric", month: "short" }, MINUTE = { hour: "2-digit", minute: "2-digit", hourCycle: "h23" };

// The formats of times, by their attribute data-format.
const FORMATS = {
  full: new Intl.DateTimeFormat(undefined, { ...DAY, ...MINUTE, second: "2-digit" }),
  day: new Intl.DateTimeFormat(undefined, DAY),
  minute: new Intl.DateTimeFormat(undefined, MINUTE),
  second: new Intl.DateTimeFormat(undefined, { ...MINUTE, second: "2-digit" }),
};

// Times are written in UTC for those without JavaScript.
function localise(root) {
  for (const time of root.querySelectorAll("time")) time.textContent = FORMATS[time.dataset.format ?? "full"].format(new Date(time.dateTime));
}

// turn makes a node like a fresh one and touches only what differs. So what is selected, opened or
// being written stays, and screen readers announce what is new alone.
function turn(old, fresh) {
  if (old.nodeName !== fresh.nodeName || old.id !== fresh.id) return old.replaceWith(fresh);
  if (!(old instanceof Element)) {
    if (old.data !== fresh.data) old.data = fresh.data;
    return;
  }
  for (const { name } of [...old.attributes]) {
    if (!fresh.hasAttribute(name) && name !== "open") old.removeAttribute(name);
  }
  for (const { name, value } of fresh.attributes) {
    if (old.getAttribute(name) !== value && name !== "open") old.setAttribute(name, value);
  }
  turnChildren(old, [...fresh.childNodes]);
}

// turnChildren matches children by their ids, and those without one by their order. So an element with an id stays as it is
// when others come and go around it.
function turnChildren(parent, children) {
  const wanted = new Set(children.map((child) => child.id)), kept = new Map();
  for (const child of [...parent.children].filter((element) => element.id)) {
    if (wanted.has(child.id)) kept.set(child.id, child);
    else child.remove();
  }
  const drop = (node) => {
    const after = node.nextSibling;
    node.remove();
    return after;
  };
  let next = parent.firstChild;
  for (const child of children) {
    const old = child.id ? kept.get(child.id) : next && !next.id && next;
    kept.delete(child.id);
    while (child.id && old && !next.id) next = drop(next);
    if (old && old === next) next = next.nextSibling;
    else parent.insertBefore(old || child, next);
    if (old) turn(old, child);
  }
  while (next) next = drop(next);
}

// pause ends after 5 s, or when somebody looks again.
const pause = () => new Promise((resolve) => {
  const over = new AbortController();
  const end = () => resolve(over.abort());
  setTimeout(end, 5000);
  document.addEventListener("visibilitychange", end, { signal: over.signal });
});

const SILENT = "does not answer";
const LOCKED = `no longer takes the ${document.body.dataset.key ?? "operator"} key that you gave`;

// The page's address without a password that may be in it: fetch refuses those.
const here = location.origin + location.pathname + location.search;

// update fetches the page anew: the server alone writes it. It returns why it could not; undefined = it could.
async function update() {
  const answer = await fetch(here, { headers: { "X-Requested-With": "fetch" }, signal: AbortSignal.timeout(4000), cache: "no-store" });
  if (answer.status >= 500) return SILENT; // says a proxy in front of it
  if (answer.status === 401) return LOCKED;
  if (!answer.ok) return `refuses this page (status ${answer.status})`;
  const fresh = new DOMParser().parseFromString(await answer.text(), "text/html");
  if (fresh.querySelector("style").textContent !== document.querySelector("style").textContent) return location.reload(); // another release
  if (fresh.querySelector("img") && fresh.body.dataset.images !== document.body.dataset.images) return location.reload(); // this page's policy would block them
  localise(fresh);
  const focus = document.activeElement?.id;
  turn(document.querySelector("main"), fresh.querySelector("main"));
  if (focus && document.activeElement.id !== focus) document.getElementById(focus)?.focus();
}

async function follow() {
  for (;;) {
    await pause();
    if (document.hidden) continue;
    const fault = await update().catch(() => SILENT);
    document.body.toggleAttribute("data-stale", Boolean(fault));
    const cure = fault === LOCKED ? " To log in again, reload the page and give a current key as the password." : "";
    if (fault) document.getElementById("stale").textContent = `The control API ${fault}: this is how it was then.${cure}`;
  }
}

localise(document);
follow();
