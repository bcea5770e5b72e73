// The player's icons, as outlines on a grid of 24 by 24.

const SPEAKER = "M4 9.5v5h3.5L12 19V5L7.5 9.5z";

const OUTLINES = {
  play: "M8 5v14l11-7z",
  pause: "M7 5h3v14H7zM14 5h3v14h-3z",
  sound: `${SPEAKER}M15.5 9a4.2 4.2 0 0 1 0 6M18 6.5a7.8 7.8 0 0 1 0 11`,
  mute: `${SPEAKER}M16 9.5l5 5M21 9.5l-5 5`,
  details: "M12 3.5a8.5 8.5 0 1 0 0 17 8.5 8.5 0 0 0 0-17M12 11v5M12 8v.01",
  settings: "M4 7h9M17 7h3M15 5a2 2 0 1 0 0 4 2 2 0 0 0 0-4M4 17h3M11 17h9M9 15a2 2 0 1 0 0 4 2 2 0 0 0 0-4",
  float: "M3 5h18v14H3zM12 12h6v4h-6z",
  enlarge: "M4 9V4h5M15 4h5v5M20 15v5h-5M9 20H4v-5",
  shrink: "M9 4v5H4M20 9h-5V4M15 20v-5h5M4 15h5v5",
};

const SVG = "http://www.w3.org/2000/svg";

/** @typedef {keyof typeof OUTLINES} Icon */

/** Shows an icon at the start of a button. @param {Element} button @param {Icon} name */
export function setIcon(button, name) {
  let svg = button.querySelector("svg");
  if (svg?.dataset.icon === name) return;
  if (!svg) {
    svg = document.createElementNS(SVG, "svg");
    svg.setAttribute("viewBox", "0 0 24 24");
    svg.setAttribute("aria-hidden", "true");
    svg.append(document.createElementNS(SVG, "path"));
    button.prepend(svg);
  }
  svg.dataset.icon = name;
  svg.firstElementChild?.setAttribute("d", OUTLINES[name]);
}
