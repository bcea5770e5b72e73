// Lists the files of a recording whose format changes, and plays them in turn.

/** @typedef {{ url: string, download: string, from_s: number, to_s: number }} ClipFile */

const video = /** @type {HTMLVideoElement} */ (document.querySelector("video"));
const note = /** @type {HTMLElement} */ (document.getElementById("files-note"));
const list = /** @type {HTMLElement} */ (document.getElementById("files"));
const download = /** @type {HTMLElement} */ (document.getElementById("download"));

/** @param {number} seconds */
function clock(seconds) {
  const hms = new Date(Math.round(seconds) * 1000).toISOString().slice(14, 19);
  return seconds >= 3599.5 ? `${Math.floor(Math.round(seconds) / 3600)}:${hms}` : hms.replace(/^0/, "");
}

/**
 * @param {ClipFile[]} files
 * @param {string} base the address that theirs are relative to
 */
function show(files, base) {
  let playing = 0;
  const mark = () => [...list.children].forEach((item, i) => item.setAttribute("aria-current", String(i === playing)));
  /** @param {number} i */
  const play = (i) => {
    playing = i;
    video.src = new URL(files[i].url, base).href;
    mark();
  };
  for (const [i, file] of files.entries()) {
    const button = Object.assign(document.createElement("button"), { type: "button", textContent: "Play", onclick: () => play(i) });
    const link = Object.assign(document.createElement("a"), { href: new URL(file.download, base).href, textContent: "Download as MP4" });
    list.appendChild(document.createElement("li")).append(`${clock(file.from_s)} to ${clock(file.to_s)} `, button, " ", link);
  }
  const playNext = () => {
    if (video.ended && playing + 1 < files.length) play(playing + 1);
  };
  video.addEventListener("ended", playNext);
  mark();
  playNext();
  note.textContent = `The format changes during this recording, so it has ${files.length} files. They play in turn.`;
  download.textContent = "Download all as ZIP";
  note.hidden = list.hidden = false;
}

try {
  const response = await fetch(video.dataset.files ?? "");
  if (!response.ok) throw new Error(await response.text());
  const { files } = await response.json();
  if (files.length > 1) show(files, response.url);
} catch (error) {
  note.textContent = `The archive has not listed the files of this recording, so the video may be only its first part. ${error}`;
  note.hidden = false;
}
