import type { Attempt, HttpRequest, HttpResponse, Transport } from "./attempt.js";
import { isDeno, isNode } from "./environment.js";
import { isOutOfFiles, systemError } from "./problems.js";

/** Uses `node:http` in Node.js and `fetch` elsewhere. The `fetch` of Node.js ignores proxy variables and takes no client certificate. */
export async function loadTransport(customFetch: typeof fetch | undefined): Promise<Transport> {
  if (isNode && !customFetch) {
    return (await import("./node-transport.js")).createNodeTransport();
  }

  return { send: (request, attempt) => sendWithFetch(customFetch ?? fetch, request, attempt) };
}

/** Error codes with which `fetch` implementations report that they could not connect. Browsers do not reveal the reason. */
const CONNECT_ERRORS = new Set(["ECONNREFUSED", "ENOTFOUND", "EAI_AGAIN", "UND_ERR_CONNECT_TIMEOUT", "ConnectionRefused"]);
const DENO_CONNECT_ERROR = /client error \(Connect\)/;

async function sendWithFetch(send: typeof fetch, { url, method, headers, body }: HttpRequest, attempt: Attempt): Promise<HttpResponse> {
  attempt.sending();
  try {
    const init = { method, headers, body: fetchBody(method, body as Uint8Array<ArrayBuffer> | undefined), signal: attempt.signal };
    const response = await send(url, { ...init, redirect: "manual", cache: "no-store" });
    return { status: response.status, header: (name) => response.headers.get(name) ?? undefined, body: readStream(response.body) };
  } catch (error) {
    attempt.mayHaveBeenSent = !isConnectError(error);
    throw error;
  }
}

/**
 * After a broken connection, Deno resends a request by itself and hides the first attempt, so a write that was applied could be reported as
 * not applied. Deno does not resend a `Blob`, because it streams that.
 */
function fetchBody(method: string, body: Uint8Array<ArrayBuffer> | undefined): BodyInit | null {
  if (isDeno && method !== "GET") {
    return new Blob(body ? [body] : []);
  }

  return body ?? null;
}

function isConnectError(error: unknown): boolean {
  const { code = "", message = "" } = systemError(error);
  return CONNECT_ERRORS.has(code) || DENO_CONNECT_ERROR.test(message) || isOutOfFiles(error);
}

/** Not all browsers can iterate over a `ReadableStream`. */
async function* readStream(stream: ReadableStream<Uint8Array> | null): AsyncGenerator<Uint8Array, void, undefined> {
  const reader = stream?.getReader();
  for (let result = await reader?.read(); result && !result.done; result = await reader?.read()) {
    yield result.value;
  }
}
