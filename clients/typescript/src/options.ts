import { checkCallback, checkDuration, checkOptions, checkString } from "./arguments.js";
import { type CredentialOptions, Credentials } from "./credentials.js";
import { defaultOwner, environmentVariable } from "./environment.js";

/** Receives the client's warnings. `console` and most logging libraries fit. */
export interface Logger {
  warn(message: string): void;
  /** Receives the error that ends a consumer whose handlers are stuck. Default: `warn`. */
  error?(message: string): void;
}

/** The settings of a `Client`. All are optional. */
export interface ClientOptions extends CredentialOptions {
  /**
   * The base URL of the service, which may include a path. With several URLs, as an array or separated by commas, the client routes by
   * resource and fails over. They must belong to one installation. Default: `LOCKSERVICE_URL`, or else `http://127.0.0.1:8080`.
   */
  url?: string | URL | readonly (string | URL)[] | undefined;
  /** How long a call is retried while the service is unavailable. A call with a longer `waitMs` is retried for that long. Default: 30,000. */
  retryTimeoutMs?: number;
  /** The name that others see as the holder of a lock, as a candidate or as a group member. Default: `host:pid`. */
  owner?: string | undefined;
  /** Receives warnings about outages, long waits, failed handlers and lost leases. Default: `console`. */
  logger?: Logger;
  /** Replaces the HTTP transport, for example in tests. Proxy support is then up to this function. */
  fetch?: typeof fetch;
}

const CREDENTIAL_NAMES = ["key", "keyFile", "clientCertFile", "clientKeyFile", "caFile"];
const OPTION_NAMES = ["url", ...CREDENTIAL_NAMES, "retryTimeoutMs", "owner", "logger", "fetch"];

export type Settings = ReturnType<typeof resolveOptions>;

/** Validates the argument of the `Client` constructor and fills in the defaults. */
export function resolveOptions(argument: ClientOptions | ClientOptions["url"]) {
  const isUrl = typeof argument === "string" || argument instanceof URL || Array.isArray(argument);
  const options: ClientOptions = isUrl ? { url: argument } : checkOptions(argument as ClientOptions, OPTION_NAMES);
  const url = options.url ?? environmentVariable("LOCKSERVICE_URL") ?? "http://127.0.0.1:8080";
  // Check the whole list first: a comma or slash in a password makes its start look like a port, which an error would show.
  if (String(url).includes("@")) {
    throw new TypeError("url must not contain a user name or password. Pass an API key in the option key.");
  }

  const urls = (typeof url === "string" ? url.split(",").flatMap((item) => item.trim() || []) : [url].flat()).map(parseBaseUrl);
  if (urls.length === 0) {
    throw new TypeError("url must contain at least one URL.");
  }

  const logger = options.logger ?? console;
  checkCallback("logger.warn", logger.warn);
  if (options.fetch !== undefined) {
    checkCallback("fetch", options.fetch);
  }

  return {
    urls,
    credentials: new Credentials(options),
    logger,
    fetch: options.fetch,
    owner: checkString("owner", options.owner ?? defaultOwner()),
    retryTimeoutMs: checkDuration("retryTimeoutMs", options.retryTimeoutMs ?? 30_000),
  };
}

function parseBaseUrl(url: string | URL): string {
  const text = url instanceof URL ? url.href : checkString("url", url);
  if (/[?#]/.test(text)) {
    throw new TypeError("url must not contain a query or a fragment. Pass an API key in the option key.");
  }

  if (!/^https?:\/\//i.test(text)) {
    throw new TypeError(`url must start with http:// or https://, but got "${text}".`);
  }

  return new URL(text).href.replace(/\/+$/, "");
}
