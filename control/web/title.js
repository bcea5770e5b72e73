// Shows the stream's title over the watch page's player. That of a private stream is only told to a viewer with a valid token.
{
  const video = /** @type {HTMLElement} */ (document.querySelector("moq-player"));
  const heading = /** @type {HTMLElement} */ (document.getElementById("title")), site = document.getElementById("site")?.textContent;

  const askForTitle = async () => {
    const token = new URLSearchParams(location.hash.slice(1)).get("token");
    if (!token || heading.textContent) return;
    try {
      const answer = await fetch(`${video.getAttribute("stream")}/title`, { headers: { Authorization: `Bearer ${token}` } });
      if (answer.ok) heading.textContent = await answer.text();
    } catch {
      return; // the player tells the viewer, and its next token brings another try
    }
    if (heading.textContent) document.title = `${heading.textContent} – ${site}`;
  };

  video.addEventListener("state", (event) => { document.body.dataset.state = /** @type {CustomEvent} */ (event).detail.state; });
  video.addEventListener("token", askForTitle);
  addEventListener("hashchange", askForTitle);
  askForTitle();
}
