import type { ProxyEnv } from "node:http";
import { BlockList, isIP, isIPv4 } from "node:net";
import { environmentVariable } from "./environment.js";

const localAddresses = new BlockList();
localAddresses.addSubnet("127.0.0.0", 8);
localAddresses.addAddress("0.0.0.0");
localAddresses.addSubnet("::", 127, "ipv6");

/**
 * The proxy variables for an agent that connects to `service`, or undefined for a direct connection. Given `process.env`, Node.js would
 * silently bypass a proxy that is in `ALL_PROXY`, or whose URL lacks "http://" or "https://".
 */
export function proxyVariables(service: URL): ProxyEnv | undefined {
  const scheme = service.protocol.slice(0, -1);
  const proxy = readVariable(`${scheme}_proxy`) ?? readVariable("all_proxy");
  if (!proxy || isLoopback(service.hostname)) {
    return undefined;
  }

  const exemptions = readVariable("no_proxy")?.split(/[\s,]+/) ?? [];
  if (/^socks\w*:\/\//i.test(proxy)) {
    if (exemptions.some((entry) => isExempt(service, entry.toLowerCase()))) {
      return undefined;
    }

    throw new TypeError(`SOCKS proxies are not supported; set ${scheme.toUpperCase()}_PROXY to an HTTP proxy, or add the host to NO_PROXY`);
  }

  const url = proxy.replace(/^(\w+:\/\/)?/, /^https:/i.test(proxy) ? "https://" : "http://");
  // A "/", "?" or "#" in a password makes its start look like a port, which an error would show.
  if (/:\/\/.*[/?#\\].*@/.test(url)) {
    throw new TypeError("the proxy URL is malformed; percent-encode its user name and password");
  }

  return { [`${scheme}_proxy`]: url, no_proxy: exemptions.join() };
}

function readVariable(name: string): string | undefined {
  return environmentVariable(name)?.trim() || environmentVariable(name.toUpperCase())?.trim() || undefined;
}

function isLoopback(hostname: string): boolean {
  const address = withoutBrackets(hostname);
  const family = isIP(address);
  return family === 0 ? /(^|\.)localhost\.?$/.test(hostname) : localAddresses.check(address, family === 6 ? "ipv6" : "ipv4");
}

/** Matches one entry of `NO_PROXY`. Node.js applies that variable only to HTTP proxies, and does not export its matching. */
function isExempt({ hostname, port, protocol }: URL, entry: string): boolean {
  const host = withoutBrackets(hostname);
  const [first = "", last = ""] = entry.split("-");
  if ([host, first, last].every((address) => isIPv4(address))) {
    const toNumber = (address: string) => address.split(".").reduce((sum, part) => sum * 256 + Number(part), 0);
    return toNumber(first) <= toNumber(host) && toNumber(host) <= toNumber(last);
  }

  const domain = entry.replace(/^\*?\./, "");
  const names = [host, `${hostname}:${port || (protocol === "https:" ? 443 : 80)}`];
  return entry === "*" || (domain !== "" && names.some((name) => `.${name}`.endsWith(`.${domain}`)));
}

function withoutBrackets(hostname: string): string {
  return hostname.replace(/^\[|\]$/g, "");
}
