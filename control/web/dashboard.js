// Moves through the values of a chart with the keyboard.
document.addEventListener("keydown", (event) => {
  const chart = event.target instanceof Element && event.target.closest(".readings");
  if (!chart) return;
  const bars = /** @type {HTMLElement[]} */ ([...chart.querySelectorAll("li[tabindex]")]), last = bars.length - 1;
  const at = bars.findIndex((bar) => bar === event.target);
  const to = { ArrowLeft: at < 0 ? last : at - 1, ArrowRight: at + 1, Home: 0, End: last }[event.key];
  if (to === undefined) return;
  event.preventDefault();
  bars[to]?.focus();
});

// Follows an address of the first page whose fragment names a part of the page of relays. Servers never see fragments.
{
  const relays = document.querySelector("main")?.dataset.movedTo, part = location.hash.slice(1);
  if (relays && /^(relay-|service-|region-)|-title$/.test(part) && !document.getElementById(part)) location.replace(relays + location.hash);
}
