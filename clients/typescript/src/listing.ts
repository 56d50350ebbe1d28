import type { CallOptions } from "./request.js";

export interface ListOptions extends CallOptions {
  /** With `/`, lists only one level of the name hierarchy, like a directory listing. */
  delimiter?: "/";
}

/** One page of a list response. */
export interface Page<T> {
  items: T[];
  next: string | null;
  prefixes?: string[];
}

/** The items of a list, for use with `for await`. Pages are fetched on demand. */
export class Listing<T> implements AsyncIterable<T> {
  readonly #fetchPage: (after: string | undefined) => Promise<Page<T>>;

  /** With a `delimiter`, the name prefixes one level down, like subdirectories. It is complete once all items have been read. */
  prefixes: string[] = [];

  /** @internal */
  constructor(fetchPage: (after: string | undefined) => Promise<Page<T>>) {
    this.#fetchPage = fetchPage;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<T, void, undefined> {
    this.prefixes = [];
    let after: string | undefined;
    do {
      const { items, next, prefixes = [] } = await this.#fetchPage(after);
      this.prefixes.push(...prefixes);
      yield* items;
      after = next ?? undefined;
    } while (after !== undefined);
  }
}
