// Reads server-sent events with fetch, because EventSource cannot send an Authorization header.

import { isProblem, ProblemError, send } from "./api.js";
import { whenAvailable, whenVisible } from "./connection.js";
import { parseJson } from "./json.js";
import { linkedController } from "./signals.js";

/** @import { EventData, Query } from "../types.js" */

/** The service sends a heartbeat every 2 s. After this many milliseconds of silence the connection is considered dead. */
const silenceTimeout = 8_000;

/** @param {number} ms */
const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

/**
 * Calls `onEvent(type, data)` for each event until the signal is aborted, and `onState` with `live`, `disconnected` or an error message.
 * Reconnects with Last-Event-ID. The stream is closed while the tab is hidden, because browsers allow only a few connections per host.
 * @param {{ path: string, query?: Query }} stream
 * @param {AbortSignal} signal
 * @param {(type: string, data: EventData) => void} onEvent
 * @param {(state: string) => void} onState
 */
export async function follow({ path, query }, signal, onEvent, onState) {
  let last = "";
  while (!signal.aborted) {
    await whenVisible();
    await whenAvailable();
    const end = linkedController(signal);
    document.addEventListener("visibilitychange", () => document.hidden && end.abort(), { signal: end.signal });
    let timer = setTimeout(() => end.abort(), silenceTimeout);
    try {
      const response = await send("GET", path, {
        query,
        signal: end.signal,
        headers: { Accept: "text/event-stream", ...(last && { "Last-Event-ID": last }) },
      });
      if (!response.body) throw new Error("The event stream has no body.");
      onState("live");
      for await (const event of events(response.body)) {
        clearTimeout(timer);
        timer = setTimeout(() => end.abort(), silenceTimeout);
        if (event.data) onEvent(event.event, /** @type {EventData} */ (parseJson(event.data)));
        last = event.id ?? last;
      }

      onState("disconnected");
      await pause(1000);
    } catch (e) {
      if (signal.aborted) return;
      onState(e instanceof ProblemError ? e.message : "disconnected");
      // Repeating a forbidden request would fire the alert on rejected requests.
      if (isProblem(e, 403)) return;
      await pause(e instanceof ProblemError ? e.retryMs || 10_000 : 1000);
    } finally {
      clearTimeout(timer);
      end.abort();
    }
  }
}

/**
 * Parses an event stream. A comment yields an event without data.
 * @param {ReadableStream<BufferSource>} body
 */
async function* events(body) {
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  let text = "";
  for (;;) {
    const { done, value } = await reader.read();
    if (done) return;
    const blocks = (text + value).split("\n\n");
    text = blocks.pop() ?? "";
    for (const block of blocks) {
      yield Object.fromEntries(block.split("\n").map((field) => [field.slice(0, field.indexOf(":")), field.slice(field.indexOf(":") + 2)]));
    }
  }
}
