// A clock for tests: time passes when they say so.

/** Lets everything happen that needs no time. */
export async function calm() {
  for (let i = 0; i < 20; i++) await new Promise((done) => { setImmediate(done); });
}

/** Lets all pending promise jobs run, which Node does before it calls an immediate. */
const settle = () => new Promise((done) => { setImmediate(done); });

export class FakeClock {
  #now = 0;
  #sleepers = /** @type {{ at: number, wake: () => void }[]} */ ([]);

  now = () => this.#now;
  wall = () => 1_000_000 + this.#now;
  random = () => 0;

  sleep = (milliseconds, signal) => new Promise((wake) => {
    const done = () => {
      signal?.removeEventListener("abort", done);
      wake();
    };
    this.#sleepers.push({ at: this.#now + milliseconds, wake: done });
    signal?.addEventListener("abort", done);
    if (signal?.aborted) done();
  });

  /** The machine sleeps: nobody is woken before it is over. @param {number} milliseconds */
  leap(milliseconds) {
    this.#now += milliseconds;
  }

  /** Lets time pass, sleeper by sleeper. @param {number} milliseconds */
  async pass(milliseconds) {
    const end = this.#now + milliseconds;
    await settle();
    for (;;) {
      this.#sleepers.sort((a, b) => a.at - b.at);
      if (!(this.#sleepers[0]?.at <= end)) break;
      const { at, wake } = this.#sleepers.shift();
      this.#now = Math.max(this.#now, at);
      wake();
      await settle();
    }
    this.#now = end;
  }
}
