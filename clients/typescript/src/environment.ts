// Access to the host that also works in browsers, where there is no `process`, and in Deno, where access may be denied.

const { process, location } = globalThis as Partial<typeof globalThis>;

/** True in Node.js itself, and false in runtimes that emulate it. */
export const isNode = Boolean(process?.versions?.node && !process.versions["bun"] && !process.versions["deno"]);

export const isLinux = process?.platform === "linux";

interface OperatingSystem {
  hostname(): string;
  uptime(): number;
}

/** Reads from `node:os`. Returns undefined where that module is unavailable. */
export function fromOs<T>(read: (os: OperatingSystem) => T): T | undefined {
  try {
    return read((process as unknown as { getBuiltinModule(name: string): OperatingSystem }).getBuiltinModule("node:os"));
  } catch {
    return undefined;
  }
}

export function environmentVariable(name: string): string | undefined {
  try {
    return process?.env[name] || undefined;
  } catch {
    return undefined;
  }
}

/** `host:pid`. Browsers have no process id, so they get a random number instead. */
export function defaultOwner(): string {
  const host = fromOs((os) => os.hostname()) ?? location?.hostname ?? "javascript";
  return `${host}:${process?.pid ?? Math.floor(Math.random() * 1e9)}`;
}
