// The stream's thumbnail, as the poster of a player whose page has given none.

export class Thumbnail {
  #address = "";
  #image = /** @type {HTMLImageElement | null} */ (null);
  #loaded = false;
  #changed;
  #makeImage;

  /** @param {() => void} changed is called when a thumbnail has loaded @param {() => HTMLImageElement} [makeImage] */
  constructor(changed, makeImage = () => new Image()) {
    this.#changed = changed;
    this.#makeImage = makeImage;
  }

  /** Returns the URL to show: "" until the image has loaded, and for good if it fails. An address is requested once, and
   * another one or "" cancels that request.
   * @param {string} address of the thumbnail; "" = none is wanted now */
  show(address) {
    if (address !== this.#address) {
      this.#cancel();
      this.#address = address;
      if (address) this.#load();
    }
    return this.#loaded ? address : "";
  }

  #load() {
    const image = this.#image = this.#makeImage(); // while it is kept, the poster gets the same image without a request
    image.fetchPriority = "low";
    image.onload = () => {
      this.#loaded = true;
      this.#changed();
    };
    image.src = this.#address;
  }

  #cancel() {
    if (this.#image) {
      this.#image.onload = null;
      this.#image.removeAttribute("src");
    }
    this.#image = null;
    this.#loaded = false;
  }
}
