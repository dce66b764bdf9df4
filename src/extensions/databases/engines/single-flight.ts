/** One question that many callers have at the same time. They share the answer, so that their number does not slow it down. */
export class SingleFlight<T> {
  readonly #question: () => Promise<T>;
  #current: Promise<unknown> = Promise.resolve();
  #next: Promise<T> | null = null;

  constructor(question: () => Promise<T>) {
    this.#question = question;
  }

  /** Returns an answer to a question that was asked after this call. */
  ask(): Promise<T> {
    this.#next ??= this.#askAfter(this.#current);
    return this.#next;
  }

  async #askAfter(current: Promise<unknown>): Promise<T> {
    await current.catch(() => undefined);
    this.#next = null;
    const answer = this.#question();
    this.#current = answer;
    return answer;
  }
}
