// Signals that abort requests.
//
// The console does not use `AbortSignal.any` or `AbortSignal.timeout`, because WebKit garbage-collects a combined signal that only `fetch`
// uses. The request then cannot be aborted, and six abandoned event streams use up the browser's connections to the service.

/**
 * Creates a controller that is aborted together with the parent. Aborting the controller removes its listener from the parent, which can
 * live for days, so the caller must abort it eventually.
 * @param {AbortSignal} [parent]
 */
export function linkedController(parent) {
  const controller = new AbortController();
  if (parent?.aborted) controller.abort();
  parent?.addEventListener("abort", () => controller.abort(), { signal: controller.signal });
  return controller;
}

/**
 * Creates a signal that is aborted after `ms` milliseconds, or earlier together with the parent.
 * @param {number} ms
 * @param {AbortSignal} [parent]
 */
export function timeoutSignal(ms, parent) {
  const controller = linkedController(parent);
  setTimeout(() => controller.abort(new DOMException("The service did not respond in time.", "TimeoutError")), ms);
  return controller.signal;
}
