// Makes the "Copy" buttons work. Where the browser has no clipboard, as over plain HTTP, they select the text.

document.addEventListener("click", async ({ target }) => {
  if (!(target instanceof HTMLElement) || !target.dataset.copy) return;
  const field = /** @type {HTMLElement} */ (document.getElementById(target.dataset.copy));
  getSelection()?.selectAllChildren(field);
  try {
    await navigator.clipboard.writeText(field.textContent ?? "");
    target.textContent = "Copied";
  } catch {
    target.textContent = "Selected";
  }
  setTimeout(() => { target.textContent = "Copy"; }, 2000);
});
