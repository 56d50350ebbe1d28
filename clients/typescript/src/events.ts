import { checkOptions } from "./arguments.js";
import { sleep } from "./clock.js";
import { parseJson } from "./json.js";
import type { CallOptions } from "./request.js";
import type { Requester } from "./requester.js";

const RECONNECT_DELAY_MS = 1_000;

/**
 * An event of a watched resource. `resync` carries the whole state; it comes first, and again whenever events may have been missed.
 * Every other type describes one change, as documented for each primitive.
 */
export type ServiceEvent<State = unknown> = { type: "resync"; data: State } | { type: string; data: unknown };

/** Yields server-sent events and reconnects through outages, until the reader stops or the signal is aborted. */
export async function* watchEvents<State>(
  requester: Requester,
  path: string,
  options: CallOptions,
): AsyncGenerator<ServiceEvent<State>, void, undefined> {
  const { signal, dispose } = requester.cancellation(checkOptions(options, ["signal"]).signal);
  let lastId = "";
  let failures = 0;
  try {
    for (;;) {
      try {
        for await (const { id, event, data } of parseEvents(requester.stream(path, lastId ? { "Last-Event-ID": lastId } : {}, signal))) {
          lastId = id ?? lastId;
          failures = 0;
          yield { type: event ?? "message", data: parseJson(data) };
        }

        await sleep(RECONNECT_DELAY_MS, signal);
      } catch (error) {
        signal.throwIfAborted();
        await requester.backOff(path, error, signal, ++failures);
      }
    }
  } finally {
    dispose();
  }
}

async function* parseEvents(
  chunks: AsyncIterable<Uint8Array>,
): AsyncGenerator<{ id?: string; event?: string; data: string }, void, undefined> {
  const decoder = new TextDecoder();
  let text = "";
  for await (const chunk of chunks) {
    text += decoder.decode(chunk, { stream: true });
    const blocks = text.split("\n\n");
    text = blocks.pop()!;
    for (const block of blocks) {
      const fields: Record<string, string> = {};
      for (const line of block.split("\n")) {
        const [, name, value] = /^(id|event|data): ?(.*)$/s.exec(line) ?? [];
        if (name) {
          fields[name] = name in fields ? `${fields[name]}\n${value}` : value!;
        }
      }

      if (fields.data !== undefined) {
        yield { ...fields, data: fields.data };
      }
    }
  }
}
