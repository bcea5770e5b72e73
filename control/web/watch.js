// Gives the watch page's player the token in the URL's fragment, which browsers send to no server.

const player = /** @type {HTMLElement & { words: Record<string, string> }} */ (document.querySelector("moq-player"));

function takeToken() {
  player.setAttribute("token", new URLSearchParams(location.hash.slice(1)).get("token") ?? "");
}

const WORDS = { offline: "This stream is not live", expired: "This link has expired", rejected: "This link is not valid" };

/** What to say for a status of the control API. @type {Record<number, Record<string, string>>} */
const REFUSALS = { 404: { refused: "This stream is private or does not exist" } };

player.words = WORDS;
player.addEventListener("refused", (event) => {
  player.words = { ...WORDS, ...REFUSALS[/** @type {CustomEvent} */ (event).detail.status] };
});
player.addEventListener("token", (event) => { // so that a reload works after the first token has expired
  const url = new URL(document.URL);
  url.hash = `token=${/** @type {CustomEvent} */ (event).detail.token}`;
  history.replaceState(null, "", url);
});
addEventListener("hashchange", takeToken);
takeToken();
